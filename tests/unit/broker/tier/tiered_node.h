#pragma once

#include "tests/unit/broker/transactions/transactor.h"

namespace millrace::broker {

/// One node with the tiered topic "t", which keeps no uploaded record on disk, and its untiered
/// twin.
struct TieredNode : Fixture {
  using Configs = std::map<std::string, std::string>;

  explicit TieredNode(Configs configs = {}, std::size_t object_bytes = 3200)
      : TieredNode(std::move(configs), options(object_bytes)) {}
  TieredNode(Configs configs, const sim::BrokerOptions& given) : Fixture(given) {
    configs.insert(
        {{"remote.storage.enable", "true"}, {"local.retention.ms", "0"}, {"retention.ms", "-1"}});
    id = {broker.create_topic("t", 1, configs), PartitionIndex(0)};
    broker.create_topic("twin", 1, {{"retention.ms", "-1"}});
  }

  static sim::BrokerOptions options(std::size_t object_bytes) {
    TierMemory memory(8 << 20);
    memory.object_bytes = object_bytes;
    memory.checked_objects_max = 4;
    return {.shards = 2,
            .settings = {{"remote.log.storage.system.enable", "true"},
                         {"log.retention.check.interval.ms", "1000"},
                         {"millrace.tier.upload.interval.ms", "1000"}},
            .tier = memory};
  }

  void write(int batches, const sim::BatchSpec& spec = {.value_bytes = 100}) {
    for (int i = 0; i < batches; ++i) {
      for (const char* topic : {"t", "twin"})
        REQUIRE(sim::produce(broker, {.topic = topic}, spec, 12).error_code == kOk);
    }
  }
  void wait(int seconds = 8) { broker.pass(std::chrono::seconds(seconds)); }
  void set(const std::string& name, const std::string& value) {
    broker.commit({controller::ConfigRecord{id.topic_id, name, value}});
    broker.settle();
  }
  [[nodiscard]] const controller::TierState& tier() const { return broker.image().tiers().at(id); }
  std::int64_t offset(std::int64_t timestamp, const std::string& topic = "t") {
    const auto found = sim::list_offset(broker, topic, timestamp);
    REQUIRE(found.error_code == kOk);
    return found.offset.value();
  }

  /// Waits for the bucket, with read_committed.
  static kafka::FetchRequest request(const std::vector<sim::FetchFrom>& from) {
    kafka::FetchRequest fetch = sim::fetch_request(from, 12);
    fetch.max_wait_ms = 100;
    fetch.min_bytes = 1;
    fetch.isolation_level = 1;
    return fetch;
  }
  kafka::FetchResponse::PartitionData fetch(std::int64_t from, const std::string& topic = "t") {
    return broker.ask<kafka::FetchResponse>(12, request({{.topic = topic, .offset = from}}))
        .responses.at(0)
        .partitions.at(0);
  }
  BytesChain read_all(const std::string& topic = "t") {
    BytesChain all;
    for (std::int64_t next = offset(-2, topic), end = offset(-1, topic); next < end;) {
      const auto data = fetch(next, topic);
      REQUIRE(data.error_code == kOk);
      next = sim::batches_in(data.records).back().end_offset().value();
      all.append(*data.records);
    }
    return all;
  }
  bool equals_twin() { return read_all() == read_all("twin"); }

  TopicPartitionId id;
};

}  // namespace millrace::broker
