#include "broker/groups/group_records.h"

#include "tests/support/catch.h"

namespace millrace::broker {
namespace {

SharedBytes bytes(std::string_view text) {
  return SharedBytes::copy_of(as_bytes(text));
}

TEST_CASE("an offset is written as Kafka's tools read it") {
  const OffsetRecord record{"g",
                            {"t", PartitionIndex(3)},
                            CommittedOffset{Offset(7), LeaderEpoch(2), "m", TimestampMs(9)}};
  const KeyedRecord encoded = encode(record);
  REQUIRE(as_text(encoded.key.view()) == std::string_view("\0\1\0\1g\0\1t\0\0\0\3", 12));
  REQUIRE(as_text(encoded.value->view()) ==
          std::string_view("\0\3\0\0\0\0\0\0\0\7\0\0\0\2\0\1m\0\0\0\0\0\0\0\11", 25));
  const auto decoded = decode_group_record(encoded.key.view(), encoded.value->view());
  REQUIRE_OK(decoded);
  REQUIRE(std::get<OffsetRecord>(*decoded) == record);
  const auto deleted = decode_group_record(encoded.key.view(), std::nullopt);
  REQUIRE_OK(deleted);
  REQUIRE_FALSE(std::get<OffsetRecord>(*deleted).committed);
}

TEST_CASE("an offset with a retention time of its own is written as Kafka's tools read it") {
  OffsetRecord record{"g",
                      {"t", PartitionIndex(3)},
                      CommittedOffset{Offset(7), kNoLeaderEpoch, "m", TimestampMs(9),
                                      TopicId(Uuid({1, 2, 3})), std::chrono::milliseconds(4)}};
  const KeyedRecord encoded = encode(record);
  REQUIRE(as_text(encoded.value->view())
              .starts_with(std::string_view(
                  "\0\1\0\0\0\0\0\0\0\7\0\1m\0\0\0\0\0\0\0\11\0\0\0\0\0\0\0\15", 29)));
  REQUIRE(std::get<OffsetRecord>(
              decode_group_record(encoded.key.view(), encoded.value->view()).value()) == record);
  // Kafka writes -1 where the client asked for nothing.
  const std::string_view without(
      "\0\1\0\0\0\0\0\0\0\7\0\1m\0\0\0\0\0\0\0\11\377\377\377\377\377\377\377\377", 29);
  const auto decoded = decode_group_record(encoded.key.view(), as_bytes(without));
  REQUIRE_OK(decoded);
  REQUIRE_FALSE(std::get<OffsetRecord>(*decoded).committed->retention);
}

TEST_CASE("a group record is decoded with its members") {
  const GroupStateRecord record{
      "g", GroupState{"consumer",
                      4,
                      "range",
                      "m1",
                      TimestampMs(5),
                      {{"m1", std::nullopt, "c", "h", 300, 200, bytes("s"), bytes("a")},
                       {"m2", "static", "", "", 1, 2, {}, {}}}}};
  const KeyedRecord encoded = encode(record);
  const auto decoded = decode_group_record(encoded.key.view(), encoded.value->view());
  REQUIRE_OK(decoded);
  REQUIRE(std::get<GroupStateRecord>(*decoded) == record);
}

TEST_CASE("the topic id follows the last field that Kafka's readers decode") {
  const OffsetRecord plain{"g", {"t", PartitionIndex(1)}, CommittedOffset{Offset(7)}};
  OffsetRecord known = plain;
  known.committed->topic_id = TopicId(Uuid({1, 2, 3}));
  const KeyedRecord with_id = encode(known);
  const KeyedRecord without = encode(plain);
  REQUIRE(as_text(with_id.value->view()).starts_with(as_text(without.value->view())));
  REQUIRE(std::get<OffsetRecord>(
              decode_group_record(with_id.key.view(), with_id.value->view()).value()) == known);
}

TEST_CASE("records of other kinds are skipped, malformed ones are rejected") {
  const auto other = decode_group_record(as_bytes(std::string_view("\0\5xyz", 5)), std::nullopt);
  REQUIRE_OK(other);
  REQUIRE(std::holds_alternative<std::monostate>(*other));
  REQUIRE_ERROR(decode_group_record(as_bytes(std::string_view("\0\1\0\5g", 5)), std::nullopt),
                ErrorCode::kMalformed);
  const KeyedRecord good = encode(OffsetRecord{"g", {"t", PartitionIndex(0)}, CommittedOffset()});
  for (std::size_t size = 0; size < good.value->size(); ++size)
    REQUIRE_FALSE(decode_group_record(good.key.view(), good.value->view().first(size)).has_value());
}

}  // namespace
}  // namespace millrace::broker
