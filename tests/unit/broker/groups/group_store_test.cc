#include "broker/groups/group_store.h"

#include "tests/support/catch.h"
#include "tests/support/memory_store.h"
#include "tests/unit/broker/groups/group_batches.h"

namespace millrace::broker {
namespace {

std::map<std::string, std::string> loaded(storage::KeyValueStore& store, const TopicPartitionId& id,
                                          StoredEnd& end) {
  const auto done = run_store_job(store, {1, id, GroupStoreJob::Load()});
  REQUIRE_FALSE(done.error);
  end = done.stored;
  std::map<std::string, std::string> records;
  for (const auto& [key, value] : done.records)
    records[std::string(as_text(key.view()))] = as_text(value.view());
  return records;
}

TEST_CASE("the store of groups has the last value of each key, by partition") {
  using Records = std::map<std::string, std::string>;
  sim::MemoryStore store;
  const TopicPartitionId one{TopicId(Uuid({1, 2})), PartitionIndex(0)};
  const TopicPartitionId other{TopicId(Uuid({1, 2})), PartitionIndex(1)};
  const auto apply = [&](const TopicPartitionId& id, StoredEnd after, const BytesChain& batches) {
    const auto done = run_store_job(store, {7, id, GroupStoreJob::Apply{after, batches}});
    REQUIRE_FALSE(done.error);
    REQUIRE(done.token == 7);
    return done.stored;
  };
  StoredEnd end;
  REQUIRE(loaded(store, one, end).empty());
  REQUIRE(end == StoredEnd());

  BytesChain batches = batch_of({{"a", "1"}, {"b", "1"}, {"", "empty key"}}, 0, 4);
  batches.append(batch_of({{"a", std::nullopt}, {"c", ""}}, 3, 5));
  const StoredEnd stored{Offset(5), LeaderEpoch(5)};
  REQUIRE(apply(one, {}, batches) == stored);
  REQUIRE(apply(other, {}, batch_of({{"a", "of the other"}}, 0, 1)).end == Offset(1));
  REQUIRE(loaded(store, one, end) == Records{{"b", "1"}, {"c", ""}});
  REQUIRE(end == stored);

  SECTION("records of a batch that are in the store are not applied again") {
    const StoredEnd next = apply(one, stored, batch_of({{"b", "old"}, {"b", "2"}}, 4, 5));
    REQUIRE(next == StoredEnd{Offset(6), LeaderEpoch(5)});
    REQUIRE(loaded(store, one, end).at("b") == "2");
  }
  SECTION("records that do not follow the stored end are refused") {
    const BytesChain later = batch_of({{"d", "1"}}, 9, 5);
    for (const StoredEnd after : {StoredEnd(), StoredEnd{Offset(9), LeaderEpoch(5)},
                                  StoredEnd{Offset(5), LeaderEpoch(4)}}) {
      REQUIRE(apply(one, after, later) == stored);
      REQUIRE(loaded(store, one, end).size() == 2);
      REQUIRE(end == stored);
    }
    // The store was recreated, so the end that the caller knows is outdated.
    store = {};
    REQUIRE(apply(one, stored, later) == StoredEnd());
    REQUIRE(loaded(store, one, end).empty());
    // A log that begins later is taken from its start.
    REQUIRE(apply(one, {Offset(9), kNoLeaderEpoch}, later) ==
            StoredEnd{Offset(10), LeaderEpoch(5)});
  }
  SECTION("erasing one partition leaves the others") {
    REQUIRE_FALSE(run_store_job(store, {2, one, GroupStoreJob::Erase()}).error);
    REQUIRE(loaded(store, one, end).empty());
    REQUIRE(end == StoredEnd());
    REQUIRE(loaded(store, other, end) == Records{{"a", "of the other"}});
  }
  SECTION("a malformed batch changes nothing, and does not mark the store as broken") {
    const BytesChain text(SharedBytes::copy_of(as_bytes("this is not a batch of records")));
    const auto bad = run_store_job(store, {3, one, GroupStoreJob::Apply{stored, text}});
    REQUIRE(bad.error);
    REQUIRE_FALSE(bad.is_store_broken());
    REQUIRE(loaded(store, one, end).size() == 2);
  }
}

/// The part of the store's key for a log end that names the partition: topic id and partition
/// number.
std::string key_of_end(const TopicPartitionId& id) {
  std::string key(as_text(id.topic_id.uuid().bytes()));
  for (int shift = 24; shift >= 0; shift -= 8)
    key += static_cast<char>(id.partition.value() >> shift & 0xFF);
  return key;
}

TEST_CASE("a store of a release that could leave out records is not trusted") {
  const TopicPartitionId id{TopicId(Uuid({1, 2})), PartitionIndex(3)};
  const std::string end_and_epoch("\0\0\0\0\0\0\0\x05\0\0\0\x02", 12);
  sim::MemoryStore store;
  REQUIRE_OK(store.write({{key_of_end(id), end_and_epoch}, {key_of_end(id) + "a", "1"}}));
  const decltype(GroupStoreJob::work) works[] = {
      GroupStoreJob::ReadEnd(), GroupStoreJob::Load(),
      GroupStoreJob::Apply{{Offset(5), LeaderEpoch(2)}, batch_of({{"b", "1"}}, 5, 2)}};
  for (const auto& work : works) {
    const auto done = run_store_job(store, {1, id, work});
    REQUIRE(done.is_store_broken());
    REQUIRE(done.records.empty());
  }
}

}  // namespace
}  // namespace millrace::broker
