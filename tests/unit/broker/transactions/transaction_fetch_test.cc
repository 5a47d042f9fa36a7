#include "broker/limits.h"
#include "proto/kafka/messages/delete_records.h"
#include "storage/recent_markers.h"
#include "tests/unit/broker/transactions/transactor.h"

/// Transactions on one node, as consumers see them.
namespace millrace::broker {
namespace {

using std::chrono::seconds;

TEST_CASE("a consumer gets no batch without records, except one that ends the log") {
  Fixture f(1, {{"log.cleaner.backoff.ms", "100"}});
  f.broker.create_topic("state", 1,
                        {{"cleanup.policy", "compact"},
                         {"segment.bytes", "100"},
                         {"segment.ms", "1000"},
                         {"delete.retention.ms", "0"},
                         {"min.cleanable.dirty.ratio", "0"}});
  Transactor writer(f, true);
  writer.topic = "state";
  constexpr int kTransactions = 4;
  for (int i = 0; i < kTransactions; ++i) {
    writer.write();
    REQUIRE(writer.end(i < kTransactions - 1) == kOk);
  }
  for (int pass = 0; pass < 3; ++pass) {  // a marker is emptied by a later pass than its records
    writer.write();
    REQUIRE(writer.end(false) == kOk);
    f.broker.pass(seconds(40));
  }
  const Offset end = sim::list_offset(f.broker, "state", -1).offset;
  const Offset last_committed(std::int64_t{2} * (kTransactions - 2));
  for (Offset from(0); from < end; from = from + 1) {
    const auto batches = sim::batches_in(
        sim::fetch(f.broker, {.topic = "state", .offset = from.value()}, 12).records);
    REQUIRE_FALSE(batches.empty());
    if (from <= last_committed) REQUIRE(batches.front().base_offset == last_committed);
    for (const kafka::BatchHeader& batch : batches) {
      if (batch.record_count > 0) continue;
      REQUIRE(batch.end_offset() == end);
      REQUIRE_FALSE(batch.is_control());
    }
  }
}

TEST_CASE("read_committed stops at an open transaction, and lists aborted ones") {
  Fixture f;
  Transactor t(f, GENERATE(false, true));
  t.write();
  REQUIRE(t.end(true) == kOk);
  t.write();
  if (GENERATE(false, true)) f.broker.restart(true);
  REQUIRE(read_committed(f).last_stable_offset == Offset(2));
  REQUIRE(sim::batches_in(read_committed(f).records).size() == 2);
  REQUIRE(t.describe().transaction_state == "Ongoing");
  REQUIRE(t.end(false) == kOk);
  f.broker.pass(2 * kTransactionCompletionDelay);  // else a restart repeats the marker
  if (GENERATE(false, true)) f.broker.restart(true);
  const auto read = read_committed(f);
  REQUIRE(read.last_stable_offset == Offset(4));
  REQUIRE(read.aborted_transactions->size() == 1);
  REQUIRE(read.aborted_transactions->front().first_offset == Offset(2));
  REQUIRE(sim::batches_in(read.records).back().total_bytes() == kafka::kMarkerBytes);
  REQUIRE(read_committed(f, 4).aborted_transactions->empty());
}

TEST_CASE("a commit wakes a fetch that waits for more bytes than its marker has") {
  Fixture f;
  Transactor t(f, true);
  for (int i = 0; i < 10; ++i) t.write();
  auto request = sim::fetch_request({{.topic = "orders"}}, 12);
  request.isolation_level = 1;
  request.max_wait_ms = 5'000;
  request.min_bytes = 4 * kafka::kMarkerBytes;
  const auto waiting = f.broker.send(f.broker.connect(), 12, request);
  f.broker.settle();
  REQUIRE_FALSE(f.broker.take_reply(waiting));
  REQUIRE(t.end(true) == kOk);
  f.broker.settle();
  REQUIRE(f.broker.take_reply(waiting));
}

TEST_CASE("a consumer can fetch at a deleted marker, also after crashes") {
  Fixture f;
  Transactor t(f, true);
  t.write();
  REQUIRE(t.end(true) == kOk);
  f.broker.pass(seconds(1));  // a transaction that is still completing would get its marker again
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = 1'000;
  request.topics = {{"orders", {{PartitionIndex(0), Offset(2), {}}}, {}}};
  REQUIRE(f.broker.ask<kafka::DeleteRecordsResponse>(2, request)
              .topics.at(0)
              .partitions.at(0)
              .error_code == kOk);
  f.broker.restart(true);
  std::int64_t markers = 0;
  for (const std::size_t shard : {0, 1}) {
    for (const PartitionStats& each : f.broker.shard(shard).partition_stats())
      markers += each.topic == "orders" ? each.markers_at_end : 0;
  }
  REQUIRE(markers == 1);
  REQUIRE(read_committed(f, 0).error_code == KafkaError::kOffsetOutOfRange);
  REQUIRE(read_committed(f, 1).error_code == kOk);
  Transactor later(f, true, "later");
  for (std::size_t i = 0; i < 2 * storage::RecentMarkers::kRangesMax; ++i) {
    later.write();
    REQUIRE(later.end(true) == kOk);
  }
  f.broker.restart(true);
  const auto fetched = read_committed(f, 1);
  REQUIRE(fetched.error_code == kOk);
  REQUIRE(fetched.records->size() > 0);
}

}  // namespace
}  // namespace millrace::broker
