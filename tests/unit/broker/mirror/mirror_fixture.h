#pragma once

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "broker/mirror/mirror_limits.h"
#include "proto/kafka/messages/alter_mirror.h"
#include "proto/kafka/messages/describe_mirrors.h"
#include "tests/unit/broker/transactions/transactor.h"

/// A cluster of one node with a mirror, "old", of a scripted source.
namespace millrace::broker {

using MirrorAction = controller::AlterMirror::Action;

inline bool has_text(const std::string& text, std::string_view part) {
  UNSCOPED_INFO("the text: " << text);
  return text.find(part) != std::string::npos;
}

/// The source has topic "t" with one partition. The cluster has the local topic "orders".
struct MirrorFixture : Fixture {
  using Described = kafka::DescribeMirrorsResponse;

  explicit MirrorFixture(std::size_t shards = 2) : Fixture(shards) {
    source.create_topic("t");
    request.name = "old";
    request.timeout_ms = 10'000;
    request.source_cluster_id = source.cluster_id;
    request.topic_patterns = {"t.*"};
  }

  kafka::AlterMirrorResponse alter(MirrorAction action) {
    request.action = static_cast<std::int8_t>(action);
    return broker.ask<kafka::AlterMirrorResponse>(0, request);
  }
  /// Requires that the action succeeds, and lets one second pass.
  void run(MirrorAction action) {
    const auto response = alter(action);
    INFO(response.error_message.value_or(""));
    REQUIRE(response.error_code == kOk);
    pass(std::chrono::seconds(1));
  }
  void create() { run(MirrorAction::kCreate); }
  void promote() {
    run(MirrorAction::kPromote);
    pass(kPromotionQuietTime + std::chrono::seconds(2));
  }
  void pass(std::chrono::milliseconds time = std::chrono::seconds(1)) { broker.pass(time); }

  Described::DescribedMirror status() {
    return broker.ask<Described>(0, kafka::DescribeMirrorsRequest{"old"}).mirrors.at(0);
  }
  /// The status of the first topic, and of its first partition.
  Described::MirroredTopic topic() { return status().topics.at(0); }
  Described::MirroredPartition partition() { return topic().partitions.at(0); }

  sim::SourcePartition& at_source() { return source.partition("t"); }
  Offset start() { return sim::list_offset(broker, "t", -2).offset; }
  Offset end() { return sim::list_offset(broker, "t", -1).offset; }
  kafka::FetchResponse::PartitionData fetch_committed() {
    auto fetch = sim::fetch_request({{.offset = start().value()}}, 12);
    fetch.isolation_level = 1;
    return broker.ask<kafka::FetchResponse>(12, fetch).responses.at(0).partitions.at(0);
  }
  kafka::ProduceResponse::PartitionProduceResponse produce(const sim::BatchSpec& batch = {}) {
    return sim::produce(broker, {}, batch, 11);
  }

  /// Requires that the copy of "t" has the bounds and the batches of the source, and no others.
  void require_equal() {
    using Batches = std::vector<std::pair<std::int64_t, std::uint32_t>>;  // base offset and CRC
    Batches expected;
    Batches found;
    for (const auto& [header, bytes] : at_source().batches) {
      if (header.record_count > 0) expected.emplace_back(header.base_offset.value(), header.crc);
    }
    REQUIRE(start() == at_source().start);
    REQUIRE(end() == at_source().end);
    for (Offset next = start(); next < end();) {
      const auto batches =
          sim::batches_in(sim::fetch(broker, {.offset = next.value()}, 12).records);
      for (const kafka::BatchHeader& header : batches) {
        REQUIRE(header.leader_epoch < at_source().epoch);
        if (header.record_count > 0) found.emplace_back(header.base_offset.value(), header.crc);
      }
      next = batches.at(batches.size() - 1).end_offset();
    }
    REQUIRE(found == expected);
  }

  sim::ScriptedSource& source = broker.source;
  kafka::AlterMirrorRequest request;
};

}  // namespace millrace::broker
