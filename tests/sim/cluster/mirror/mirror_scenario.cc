#include "tests/sim/cluster/mirror/mirror_scenario.h"

#include <fmt/format.h>

#include "broker/coordination/log_records.h"
#include "proto/kafka/messages/add_partitions_to_txn.h"
#include "proto/kafka/messages/end_txn.h"
#include "proto/kafka/messages/find_coordinator.h"
#include "proto/kafka/messages/init_producer_id.h"
#include "proto/kafka/messages/offset_commit.h"
#include "proto/kafka/messages/offset_fetch.h"
#include "proto/kafka/messages/produce.h"
#include "proto/kafka/records/batch_builder.h"
#include "proto/kafka/records/transaction_marker.h"

namespace millrace::sim {
namespace {

using controller::MirrorState;
using kafka::KafkaError;
using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr const char* kMirrorName = "source";
constexpr const char* kLocalMetadata = "committed here";
constexpr const char* kLocalTransactionalId = "names-the-mirror";
constexpr std::int8_t kGroupKeyType = 0;
constexpr std::int8_t kTransactionKeyType = 1;
/// Without faults, each step at the end of a run is done within this time.
constexpr Duration kMirrorStepTime = seconds(120);

}  // namespace

MirrorScenario::MirrorScenario(const ScenarioContext& context)
    : cluster_(context.cluster),
      random_(context.random.fork()),
      script_(scheduler(), random_.fork(), cluster_.source(), oracle_, counts_),
      client_(cluster_.clients(), random_.fork()),
      promotes_early_(random_.chance(1, 3)) {}

template <class Response, class Request>
void MirrorScenario::retry(std::int16_t version, Request request,
                           std::function<bool(const Response&)> accepts) {
  const auto& brokers = cluster_.clients().brokers;
  client_.ask<Response>(brokers[random_.below(brokers.size())], version, request,
                        [this, version, request, accepts](const std::optional<Response>& response) {
                          if (is_finished_ || (response && accepts(*response))) return;
                          scheduler().after(milliseconds(100), [this, version, request, accepts] {
                            retry<Response>(version, request, accepts);
                          });
                        });
}

void MirrorScenario::start() {
  create_coordinator_topic(kGroupKeyType);
  const bool has_local_transaction = random_.chance(1, 4);
  if (has_local_transaction) create_coordinator_topic(kTransactionKeyType);
  submit(Action::kCreate);
  CHECK(cluster_.run_until(kMirrorStepTime, [&] { return oracle_.state() != nullptr; }));
  operate();
  check_replicas();
  if (random_.chance(1, 3))
    scheduler().after(milliseconds(random_.between(1, 15'000)), [this] { commit_locally(); });
  if (has_local_transaction) abort_local_transaction();
}

/// A topic that is created during the faults may get one in-sync replica only, and lose it.
void MirrorScenario::create_coordinator_topic(std::int8_t key_type) {
  kafka::FindCoordinatorRequest find;
  find.key = kMirroredGroup;
  find.key_type = key_type;
  await("L1: no coordinator is found before the faults", [&](std::function<void()> done) {
    retry<kafka::FindCoordinatorResponse>(3, find, [done](const auto& response) {
      if (response.error_code == KafkaError::kNone) done();
      return response.error_code == KafkaError::kNone;
    });
  });
}

bool MirrorScenario::has_state(MirrorState state) const {
  return oracle_.state()->state == state;
}

// --- During the faults ---

/// A command may be refused or lost; an operator would repeat it.
void MirrorScenario::submit(Action action) {
  cluster_.say(fmt::format("mirror action {}", static_cast<int>(action)));
  const controller::AlterMirror command{
      kMirrorName, action, cluster_.source().cluster_id, {{kMirroredTopic}, {}, {".*"}}, {}, true};
  cluster_.quorum().submit(kNoNode, {command}, [](const controller::CommandResult& /*result*/) {});
}

void MirrorScenario::operate() {
  scheduler().after(milliseconds(random_.between(2'000, 15'000)), [this] {
    if (is_finishing_) return;
    if (promotes_early_ && random_.chance(1, 2)) return promote_twice();
    ++counts_.at(static_cast<std::size_t>(MirrorEvent::kPaused));
    submit(Action::kPause);
    scheduler().after(milliseconds(random_.between(1, 6'000)), [this] {
      submit(Action::kResume);
      operate();
    });
  });
}

/// The first promotion can seal only partition 0. That partition then takes a write and becomes
/// unavailable, so the second promotion must not count its old seal.
void MirrorScenario::promote_twice() {
  const auto set_error = [this](std::size_t partition, KafkaError error) {
    cluster_.source().partition(kMirroredTopic, partition).error = error;
  };
  script_.rest(seconds(random_.between(4, 20)));
  set_error(1, KafkaError::kKafkaStorageError);
  submit(Action::kPromote);
  scheduler().after(seconds(7), [this, set_error] {
    set_error(1, KafkaError::kNone);
    if (is_finishing_) return;
    script_.write(0);
    set_error(0, KafkaError::kKafkaStorageError);
    submit(Action::kPromote);
    scheduler().after(seconds(random_.between(0, 12)), [this, set_error] {
      set_error(0, KafkaError::kNone);
      operate();
    });
  });
}

void MirrorScenario::check_replicas() {
  if (is_finished_) return;
  for (const NodeId id : cluster_.clients().brokers) {
    const BrokerProcess* const process = cluster_.clients().process(id);
    if (process == nullptr) continue;
    for (const broker::PartitionStats& stats : process->partition_stats()) {
      if (stats.topic == kMirroredTopic && !stats.is_offline)
        oracle_.check_replica(stats,
                              stored_batches(cluster_.disk(id), stats.topic, stats.id.partition));
    }
  }
  scheduler().after(seconds(3), [this] { check_replicas(); });
}

void MirrorScenario::commit_locally() {
  kafka::OffsetCommitRequest request;
  request.group_id = kMirroredGroup;
  request.topics.emplace_back().name = kMirroredTopic;
  request.topics[0].partitions.emplace_back().committed_metadata = kLocalMetadata;
  request.topics[0].partitions[0].committed_offset =
      Offset(1LL << 60);  // the source never passes it
  retry<kafka::OffsetCommitResponse>(8, request, [this](const auto& response) {
    return has_local_commit_ =
               response.topics.at(0).partitions.at(0).error_code == KafkaError::kNone;
  });
}

/// The coordinator sends the transaction's marker to the mirrored partition.
void MirrorScenario::abort_local_transaction() {
  const auto is_final = [](KafkaError error) { return !kafka::is_retriable(error); };
  const auto end = [this, is_final](ProducerId id, ProducerEpoch epoch) {
    retry<kafka::EndTxnResponse>(
        3, kafka::EndTxnRequest{kLocalTransactionalId, id, epoch, false},
        [is_final](const auto& response) { return is_final(response.error_code); });
  };
  const auto add = [this, is_final, end](ProducerId id, ProducerEpoch epoch) {
    kafka::AddPartitionsToTxnRequest request;
    request.v3_and_below_transactional_id = kLocalTransactionalId;
    request.v3_and_below_producer_id = id;
    request.v3_and_below_producer_epoch = epoch;
    request.v3_and_below_topics.push_back({kMirroredTopic, {PartitionIndex(0)}});
    retry<kafka::AddPartitionsToTxnResponse>(3, request, [=](const auto& response) {
      const auto& result = response.results_by_topic_v3_and_below.at(0).results_by_partition.at(0);
      if (is_final(result.partition_error_code)) end(id, epoch);
      return is_final(result.partition_error_code);
    });
  };
  kafka::InitProducerIdRequest init;
  init.transactional_id = kLocalTransactionalId;
  init.transaction_timeout_ms = 3'000;
  retry<kafka::InitProducerIdResponse>(4, init, [add](const auto& response) {
    if (response.error_code == KafkaError::kNone)
      add(response.producer_id, response.producer_epoch);
    return response.error_code == KafkaError::kNone;
  });
}

// --- At the end ---

void MirrorScenario::finish() {
  is_finishing_ = true;
  const bool is_source_lost = random_.chance(1, 3);
  script_.stop(is_source_lost);
  if (!is_source_lost) check_log_starts();
  promote(is_source_lost);
  ++counts_.at(
      static_cast<std::size_t>(oracle_.was_forced() ? MirrorEvent::kForced : MirrorEvent::kProven));
  for (std::size_t i = 0; i < kMirroredPartitions; ++i) {
    await("X6: read_committed does not reach the end",
          [&](auto done) { read_committed(i, Offset(0), std::move(done)); });
  }
  await("L1: the promoted topic does not respond to a producer",
        [&](auto done) { produce_with_copied_id(std::move(done)); });
  await("L1: the mirrored group has no coordinator",
        [&](auto done) { check_group(std::move(done)); });
  check_replicas();
  is_finished_ = true;
  submit(Action::kDelete);
}

void MirrorScenario::await(const char* violation,
                           const std::function<void(std::function<void()>)>& operation) {
  const auto is_done = std::make_shared<bool>(false);
  operation([is_done] { *is_done = true; });
  if (!cluster_.run_until(kMirrorStepTime, [&] { return *is_done; })) cluster_.violate(violation);
}

std::optional<broker::PartitionStats> MirrorScenario::leader_stats(std::size_t partition) const {
  const PartitionIndex index(static_cast<std::int32_t>(partition));
  const NodeId leader = cluster_.clients().leader_of(kMirroredTopic, index);
  const BrokerProcess* const process =
      leader == kNoNode ? nullptr : cluster_.clients().process(leader);
  if (process == nullptr) return std::nullopt;
  for (broker::PartitionStats& stats : process->partition_stats()) {
    if (stats.topic == kMirroredTopic && stats.id.partition == index) return std::move(stats);
  }
  return std::nullopt;
}

/// The source deletes records in a partition that is idle and caught up.
void MirrorScenario::check_log_starts() {
  const SourcePartition& source = cluster_.source().partition(kMirroredTopic, 0);
  const auto wait_for = [&](const char* violation, const auto& holds) {
    MonotonicTime next_resume;
    const bool is_reached = cluster_.run_until(kMirrorStepTime, [&] {
      if (oracle_.has_diverged() || oracle_.is_promoted()) return true;
      if (scheduler().now() >= next_resume) {
        next_resume = scheduler().now() + seconds(3);
        submit(Action::kResume);
        submit(Action::kCancelPromotion);
      }
      const auto stats = leader_stats(0);
      return stats && holds(*stats);
    });
    if (!is_reached) cluster_.violate(violation);
  };
  wait_for("L1: the mirror does not catch up",
           [&](const auto& stats) { return stats.high_watermark == source.end; });
  script_.delete_records(0);
  wait_for("X9: the log start does not reach the source's",
           [&](const auto& stats) { return stats.log_start == source.start; });
}

void MirrorScenario::promote(bool is_source_lost) {
  MonotonicTime next_command;
  bool has_failed = false;
  const bool is_promoted = cluster_.run_until(kMirrorStepTime, [&] {
    has_failed = has_failed || has_state(MirrorState::kFailed);
    if (oracle_.is_promoted() || scheduler().now() < next_command) return oracle_.is_promoted();
    next_command = scheduler().now() + seconds(3);
    if (is_source_lost || has_failed) {
      submit(Action::kForcePromotion);
    } else if (cluster_.image().mirror(kMirrorName)->is_paused) {
      submit(Action::kResume);
    } else if (has_state(MirrorState::kCopying)) {
      submit(Action::kPromote);
    }
    return false;
  });
  if (!is_promoted) cluster_.violate("L1: the mirrored topic is not promoted");
  counts_.at(static_cast<std::size_t>(MirrorEvent::kFailed)) += has_failed ? 1 : 0;
}

void MirrorScenario::read_committed(std::size_t partition, Offset from,
                                    std::function<void()> done) {
  kafka::FetchRequest request;
  request.isolation_level = 1;
  request.topics.emplace_back().topic = kMirroredTopic;
  auto& wanted = request.topics[0].partitions.emplace_back();
  wanted.partition = PartitionIndex(static_cast<std::int32_t>(partition));
  wanted.fetch_offset = from;
  wanted.partition_max_bytes = 1 << 20;
  retry<kafka::FetchResponse>(12, request, [=, this](const auto& response) {
    const auto& data = response.responses.at(0).partitions.at(0);
    const auto stats = leader_stats(partition);
    if (data.error_code == KafkaError::kOffsetOutOfRange && stats && stats->log_start > from) {
      read_committed(partition, stats->log_start, done);
      return true;
    }
    if (data.error_code != KafkaError::kNone) return false;
    auto listed = data.aborted_transactions->begin();
    std::set<ProducerId> aborted;
    const auto visit = [&](const kafka::BatchHeader& header, ByteView batch) {
      for (; listed != data.aborted_transactions->end() &&
             listed->first_offset <= header.last_offset();
           ++listed)
        aborted.insert(listed->producer_id);
      const auto marker = kafka::read_marker(header, batch);
      if (marker && !marker->is_commit) aborted.erase(header.producer_id);
      if (!header.is_control() && !aborted.contains(header.producer_id))
        oracle_.on_read_committed(partition, header);
      return Status();
    };
    const Offset end = broker::visit_batches(*data.records, from, visit).value().end;
    if (end >= oracle_.state()->partitions.at(partition).sealed_end) {
      done();
    } else if (end > from) {
      read_committed(partition, end, done);
    } else {
      return false;
    }
    return true;
  });
}

/// Sends the last batch of the source's idempotent producer again, with other records.
void MirrorScenario::produce_with_copied_id(std::function<void()> done) {
  const Offset copied_end = oracle_.state()->partitions.at(0).sealed_end;
  std::optional<kafka::BatchHeader> last;
  for (const auto& [header, bytes] : cluster_.source().partition(kMirroredTopic, 0).batches) {
    if (header.producer_id == ProducerId(kSourceProducer) && header.end_offset() <= copied_end)
      last = header;
  }
  if (!last) return done();
  kafka::BatchBuilder builder({.producer_id = last->producer_id,
                               .producer_epoch = last->producer_epoch,
                               .base_sequence = last->base_sequence});
  for (std::int32_t i = 0; i <= last->last_offset_delta; ++i)
    builder.add(scheduler().clocks().wall, as_bytes("local"), as_bytes("local"));
  kafka::ProduceRequest request;
  request.transactional_id.reset();
  request.acks = -1;
  request.timeout_ms = 1'000;
  request.topic_data.emplace_back().name = kMirroredTopic;
  request.topic_data[0].partition_data.emplace_back().records = BytesChain(builder.build());
  retry<kafka::ProduceResponse>(9, request, [=, this](const auto& response) {
    const auto& result = response.responses.at(0).partition_responses.at(0);
    if (kafka::is_retriable(result.error_code)) return false;
    if (result.error_code == KafkaError::kNone && result.base_offset < copied_end)
      cluster_.violate("X8: a local batch was acknowledged as a duplicate of a copy");
    done();
    return true;
  });
}

void MirrorScenario::check_group(std::function<void()> done) {
  kafka::OffsetFetchRequest request;
  request.group_id = kMirroredGroup;
  request.topics = {{kMirroredTopic, {PartitionIndex(0), PartitionIndex(1)}}};
  retry<kafka::OffsetFetchResponse>(
      7, request, [=, this, had_local_commit = has_local_commit_](const auto& response) {
        if (response.error_code != KafkaError::kNone) return false;
        for (const auto& partition : response.topics.at(0).partitions) {
          if (partition.metadata == kLocalMetadata) continue;
          if (had_local_commit && partition.partition_index == PartitionIndex(0))
            cluster_.violate("X7: a copy has replaced a higher offset that was committed here");
          oracle_.on_copied_offset(static_cast<std::size_t>(partition.partition_index.value()),
                                   partition.committed_offset);
        }
        done();
        return true;
      });
}

std::string MirrorScenario::describe() const {
  const controller::MirroredTopic* const state = oracle_.state();
  std::string text =
      fmt::format("mirror: {} {}\n", state != nullptr ? name_of(state->state) : "no topic",
                  state != nullptr ? state->reason : "");
  for (const SourcePartition& source : cluster_.source().topics.at(kMirroredTopic).partitions)
    text += fmt::format("  source: [{}, {}) in epoch {}\n", source.start.value(),
                        source.end.value(), source.epoch.value());
  for (const NodeId id : cluster_.clients().brokers) {
    const BrokerProcess* const process = cluster_.clients().process(id);
    if (process == nullptr) continue;
    for (const broker::MirrorStats& stats : process->mirror_stats()) {
      for (const broker::CopyStats& copy : stats.partitions) {
        text += fmt::format("  node {}: partition {} at {}, problem '{}', waits for '{}'\n",
                            id.value(), copy.partition.value(), copy.copied_end.value(),
                            copy.problem, copy.waits_for);
      }
    }
  }
  return text;
}

}  // namespace millrace::sim
