#include "node/replication/frame_codec.h"

#include <malloc.h>

#include "tests/support/catch.h"
#include "tests/unit/node/replication/random_replica_frame.h"

namespace millrace::node {
namespace {

constexpr std::size_t kPrefixBytes = 8;  // docs/formats/replication.md

SharedBytes flat(const BytesChain& bytes) {
  return SharedBytes::own(bytes.flatten());
}

broker::ReplicaData data_of(std::uint8_t topic, SharedBytes records) {
  broker::ReplicaData data;
  data.id = {TopicId(Uuid({topic})), PartitionIndex(1)};
  data.batches = BytesChain(std::move(records));
  return data;
}

/// Returns a copy of the frame with the byte at `at` replaced.
SharedBytes changed(const SharedBytes& bytes, std::size_t at, std::uint8_t to) {
  std::vector<std::uint8_t> copy(bytes.view().begin(), bytes.view().end());
  copy.at(at) = to;
  return SharedBytes::own(std::move(copy));
}

}  // namespace

TEST_CASE("frames of replication survive the trip") {
  Random random(7);
  for (int i = 0; i < 2000; ++i) {
    const auto frame = random_replica_frame(random);
    const auto read = decode_replica_frame(flat(encode(frame)));
    REQUIRE_OK(read);
    REQUIRE(*read == frame);
  }
}

TEST_CASE("records are neither copied on the way out nor on the way in") {
  const auto records = SharedBytes::own(std::vector<std::uint8_t>(1000, 7));
  const auto out = encode({broker::DataClass::kInSync, {data_of(1, records), data_of(2, records)}});
  REQUIRE(out.pieces().size() == 3);
  REQUIRE(out.pieces()[1].data() == records.data());
  const auto bytes = flat(out);
  const auto in = decode_replica_frame(bytes);
  REQUIRE_OK(in);
  const auto& first = std::get<broker::ReplicaData>(in->messages.at(0)).batches.pieces().front();
  REQUIRE(first.data() == bytes.data() + out.pieces()[0].size());
}

TEST_CASE("malformed replication frames are rejected") {
  const auto good = flat(encode({broker::DataClass::kInSync,
                                 {data_of(1, SharedBytes::own({1, 2, 3})),
                                  broker::ReplicaAck{{TopicId(Uuid({2})), {}}, {}, {}}}}));
  REQUIRE_OK(decode_replica_frame(good));
  for (std::size_t size = 0; size < good.size(); ++size) {
    INFO("the first " << size << " bytes");
    REQUIRE_ERROR(decode_replica_frame(good.slice(0, size)), ErrorCode::kMalformed);
  }
  auto longer = good.view();
  std::vector<std::uint8_t> more(longer.begin(), longer.end());
  more.push_back(0);
  REQUIRE_ERROR(decode_replica_frame(SharedBytes::own(more)), ErrorCode::kMalformed);
  for (const auto& [what, at, to] : {std::tuple("magic", 0, 0), std::tuple("version", 3, 2),
                                     std::tuple("a header beyond the end", 7, 255),
                                     std::tuple("a header beyond the limit", 4, 1)}) {
    INFO(what);
    REQUIRE_ERROR(decode_replica_frame(
                      changed(good, static_cast<std::size_t>(at), static_cast<std::uint8_t>(to))),
                  ErrorCode::kMalformed);
  }
}

TEST_CASE("numbers out of range are refused") {
  broker::ReplicaAck ack{{TopicId(Uuid({2})), {}}, {}, {}};
  broker::AttachResponse answer{ack.id, {}, {}};
  auto data = data_of(1, {});
  auto no_partition = ack;
  no_partition.id.partition = PartitionIndex(-1);
  auto no_epoch = ack;
  no_epoch.leader_epoch = LeaderEpoch(-2);
  ack.acked_end = Offset(-2);
  answer.outcome = static_cast<broker::AttachOutcome>(6);
  data.data_class = static_cast<broker::DataClass>(2);
  const std::vector<broker::ReplicaMessage> all{ack, answer, data, no_partition, no_epoch};
  for (const auto& message : all) {
    INFO(message.index());
    REQUIRE_ERROR(decode_replica_frame(flat(encode({broker::DataClass::kInSync, {message}}))),
                  ErrorCode::kMalformed);
  }
  REQUIRE_ERROR(decode_replica_frame(flat(encode({static_cast<broker::DataClass>(2), {}}))),
                ErrorCode::kMalformed);
}

TEST_CASE("the header of the fullest frame is within its limit") {
  auto data = data_of(1, {});
  data.id.partition = PartitionIndex(INT32_MAX);
  data.leader_epoch = LeaderEpoch(INT32_MAX);
  data.session = broker::SessionNumber(UINT64_MAX);
  data.from = data.high_watermark = data.log_start = Offset(-1);  // the longest there is
  data.data_class = broker::DataClass::kCatchUp;
  const auto bytes = flat(encode(
      {broker::DataClass::kCatchUp, std::vector<broker::ReplicaMessage>(kPartsPerFrameMax, data)}));
  REQUIRE(bytes.size() < kFrameHeaderBytesMax + kPrefixBytes);
  REQUIRE_OK(decode_replica_frame(bytes));
}

TEST_CASE("a thread keeps little memory of the headers that it has encoded and decoded") {
  const ReplicaFrame frame{broker::DataClass::kInSync,
                           {broker::GroupProgress{.id = {TopicId(Uuid({1})), PartitionIndex(0)},
                                                  .leader_epoch = LeaderEpoch(0),
                                                  .group = std::string(30'000, 'g'),
                                                  .committed = Offset(0)}}};
  const std::size_t before = mallinfo2().uordblks;
  std::size_t most = before;
  for (int i = 0; i < 1'000; ++i) {
    REQUIRE(decode_replica_frame(SharedBytes::own(encode(frame).flatten())).value() == frame);
    most = std::max(most, mallinfo2().uordblks);
  }
  REQUIRE(most - before < 1 << 20);
}

}  // namespace millrace::node
