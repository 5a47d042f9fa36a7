#include "tests/sim/cluster/conditions/condition_scenario.h"

#include <algorithm>

#include "proto/kafka/messages/delete_records.h"
#include "proto/kafka/records/batch_run.h"

namespace millrace::sim {
namespace {

constexpr Duration kConditionStepTime = std::chrono::seconds(60);
constexpr Duration kConditionReadPause = std::chrono::milliseconds(300);

}  // namespace

ConditionScenario::ConditionScenario(const ScenarioContext& context)
    : clients_(context.cluster.clients()),
      cluster_(context.cluster),
      random_(context.random.fork()),
      is_compacted_(random_.chance(1, 2)),
      has_deletions_(random_.chance(1, 3)),
      oracle_(cluster_.oracle()),
      reader_(clients_, random_.fork()) {}

void ConditionScenario::configure() {
  const auto submit = [&](controller::Command command) {
    cluster_.quorum().submit(kNoNode, std::move(command),
                             [](const controller::CommandResult& result) {
                               CHECK(!result.error && !result.items.at(0).error);
                             });
  };
  const char* const policy = has_deletions_ ? "compact,delete" : "compact";
  controller::NewTopic topic{kConditionalTopic,
                             1,
                             3,
                             {},
                             {{"millrace.conditions", "true"},
                              {"segment.bytes", random_.chance(1, 4) ? "50000" : "2000"},
                              {"cleanup.policy", is_compacted_ ? policy : "delete"},
                              {"retention.ms", "-1"},
                              {"retention.bytes", has_deletions_ ? "4000" : "-1"}}};
  submit({controller::CreateTopics{{std::move(topic)}}});
  controller::AlterConfig limits{controller::ConfigResource::kBroker, "", {}};
  const auto set = [&](const char* name, const char* value) {
    limits.changes.push_back({name, controller::ConfigOperation::kSet, value});
  };
  set("millrace.conditions.index.bytes", random_.chance(1, 3) ? "2048" : "1000000");
  set("millrace.conditions.lookback.bytes", random_.chance(1, 4) ? "5000" : "1000000");
  submit({controller::AlterConfigs{{std::move(limits)}}});
}

void ConditionScenario::start() {
  configure();
  const auto topic = [&] { return cluster_.topic(kConditionalTopic); };
  CHECK(cluster_.run_until(kConditionStepTime, [&] { return topic() != nullptr; }));
  clients_.topic = kConditionalTopic;
  clients_.topic_id = topic()->id;
  using Kind = ConditionalWriter::Kind;
  for (const Kind kind : {Kind::kPlain, Kind::kIdempotent, Kind::kIdempotent, Kind::kOwnKey}) {
    const int number = static_cast<int>(writers_.size()) + 1;
    writers_.push_back(
        std::make_unique<ConditionalWriter>(clients_, random_.fork(), oracle_, kind, number));
  }
  fetch();
}

void ConditionScenario::fetch() {
  if (is_finished_) return;
  const auto fetch_later = [this] {
    clients_.scheduler.after(kConditionReadPause, [this] { fetch(); });
  };
  if (!leader_) {
    return reader_.find_leader(PartitionIndex(0), [this, fetch_later](auto leader) {
      leader_ = leader;
      fetch_later();
    });
  }
  if (has_deletions_ && random_.chance(1, 10)) delete_old_records();
  kafka::FetchRequest request;
  auto& topic = request.topics.emplace_back();
  topic.topic_id = clients_.topic_id;
  auto& partition = topic.partitions.emplace_back();
  partition.partition = PartitionIndex(0);
  partition.current_leader_epoch = leader_->epoch;
  partition.fetch_offset = position_;
  partition.partition_max_bytes = 100'000;
  reader_.ask<kafka::FetchResponse>(
      leader_->node, 16, request, [this, fetch_later](const auto& response) {
        if (response && response->error_code == kafka::KafkaError::kNone) {
          on_fetched(response->responses.at(0).partitions.at(0));
        } else {
          leader_.reset();
        }
        fetch_later();
      });
}

void ConditionScenario::delete_old_records() {
  kafka::DeleteRecordsRequest request;
  request.timeout_ms = 400;
  request.topics = {
      {clients_.topic,
       {{PartitionIndex(0), std::max(Offset(0), position_ - random_.between(0, 100))}}}};
  reader_.ask<kafka::DeleteRecordsResponse>(leader_->node, 2, request, [](const auto&) {});
}

void ConditionScenario::on_fetched(const kafka::FetchResponse::PartitionData& data) {
  position_ = std::max(position_, data.log_start_offset);
  if (data.error_code != kafka::KafkaError::kNone) return leader_.reset();
  const auto bytes = data.records ? data.records->flatten() : std::vector<std::uint8_t>();
  kafka::BatchRun batches(bytes);
  while (const auto batch = batches.next().value()) {
    const kafka::BatchHeader& header = batch->header;
    if (header.record_count > 0)
      oracle_.on_committed(header.base_timestamp - ClusterOracle::kFirstTimestamp,
                           header.base_offset);
    position_ = header.end_offset();
  }
}

void ConditionScenario::on_recovered() {
  const auto await_writers = [&] {
    const auto are_done = [&] {
      return std::ranges::all_of(writers_, [](const auto& each) { return each->is_done(); });
    };
    if (!cluster_.run_until(kConditionStepTime, are_done))
      clients_.oracle.violate(
          "C3: all is healed, and a conditional batch is neither stored nor refused");
  };
  for (const auto& writer : writers_) writer->finish();
  await_writers();
  // A batch whose response was lost is stored before this one, or never.
  ConditionalWriter& lone = *writers_.back();
  cluster_.run_for(std::chrono::seconds(4));
  lone.write({{.key = 0}});
  await_writers();
  const BatchNumber last =
      lone.write({{.key = 0, .if_offset = oracle_.end(), .unchanged_after = oracle_.end() - 1}});
  await_writers();
  if (!oracle_.is_committed(last))
    clients_.oracle.violate("C3: a lone writer that knows the log's end was refused");
  is_finished_ = true;
}

std::string ConditionScenario::describe() const {
  std::string text;
  for (const auto& writer : writers_) text += writer->describe() + "\n";
  return text;
}

}  // namespace millrace::sim
