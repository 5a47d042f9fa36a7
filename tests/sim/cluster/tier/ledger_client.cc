#include "tests/sim/cluster/tier/ledger_client.h"

#include <fmt/format.h>

#include "broker/coordination/coordinator_topics.h"
#include "broker/coordination/log_records.h"
#include "proto/kafka/codec/backup_action.h"
#include "proto/kafka/messages/delete_records.h"
#include "proto/kafka/messages/delete_topics.h"
#include "proto/kafka/messages/fetch.h"
#include "proto/kafka/messages/find_coordinator.h"
#include "proto/kafka/messages/offset_commit.h"
#include "proto/kafka/messages/offset_fetch.h"
#include "proto/kafka/messages/produce.h"
#include "proto/kafka/records/batch_builder.h"

namespace millrace::sim {

using kafka::KafkaError;

/// Each step is repeated until a response or an image leads to the next one.
template <class Response, class Request, class OnResponse>
void LedgerClient::ask(NodeId node, std::int16_t version, const Request& request,
                       OnResponse on_response) {
  if (node == kNoNode) return act_later();
  client_.ask<Response>(
      node, version, request,
      [this, on_response, step = step_, restores = restores_](std::optional<Response> response) {
        if (restores != restores_) return;
        if (response && step == step_) on_response(*response);
        act_later();
      },
      std::chrono::seconds(6));
}

NodeId LedgerClient::any_node() {
  const std::vector<NodeId>& nodes = cluster_.clients().brokers;
  return nodes[client_.random().below(nodes.size())];
}

NodeId LedgerClient::leader_of(std::string_view topic) const {
  return cluster_.topic(topic) != nullptr ? cluster_.topic(topic)->partitions.front().leader
                                          : kNoNode;
}

void LedgerClient::start() {
  id_ = {cluster_.topic(topic_)->id, PartitionIndex(0)};
  act_later();
}

void LedgerClient::act_later() {
  cluster_.scheduler().after(
      std::chrono::milliseconds(client_.random().between(1, step_ == Step::kRead ? 3 : 100)),
      [this, restores = restores_] {
        if (restores == restores_) act();
      });
}

void LedgerClient::act() {
  if (is_stopping_ && step_ <= Step::kDeleteRecords) step_ = Step::kStopped;
  switch (step_) {
    case Step::kProduce:
      return produce();
    case Step::kCommit:
      return commit();
    case Step::kDeleteRecords:
      return delete_records();
    case Step::kDelete:
      return delete_topic();
    case Step::kRestore:
      return restore();
    case Step::kFetchOffset:
      return fetch_offset();
    case Step::kRead:
      return read();
    case Step::kStopped:
      return;
  }
}

void LedgerClient::on_image(const controller::MetadataImage& image) {
  if (step_ == Step::kDelete && image.topic(id_.topic_id) == nullptr) {
    step_ = Step::kRestore;
    deleted_at_ = image.end_offset();
  }
  for (const auto& [number, restore] : image.backups().restores()) {
    if (step_ != Step::kRestore || !restore.topics.contains(id_.topic_id)) continue;
    const Offset saved = oracle_.saved_offset(restore.offset_lists, id_.topic_id);
    id_.topic_id = restore.topics.at(id_.topic_id);
    topic_ = image.topic(id_.topic_id)->name;
    const Offset end = image.tier(id_) != nullptr ? image.tier(id_)->end : Offset(0);
    acknowledged_.erase(acknowledged_.lower_bound(end), acknowledged_.end());
    position_ = restored_start_ = image.tier(id_) != nullptr ? image.tier(id_)->start : Offset(0);
    restored_offset_ = saved == kNoOffset ? saved : std::clamp(saved, restored_start_, end);
    ++restores_;
    step_ = Step::kFetchOffset;
    act_later();  // without waiting for the response to the restore
  }
}

void LedgerClient::produce() {
  const TimestampMs time = ClusterOracle::kFirstTimestamp + ++sent_;
  kafka::BatchBuilder builder(kafka::BatchOptions{});
  builder.add(time, as_bytes(std::to_string(sent_)), as_bytes("v"));
  const kafka::ProduceRequest request{
      .acks = -1,
      .timeout_ms = 2'000,
      .topic_data = {{.topic_id = id_.topic_id,
                      .partition_data = {{id_.partition, BytesChain(builder.build())}}}}};
  ask<kafka::ProduceResponse>(leader_of(topic_), 13, request, [this, time](const auto& response) {
    const auto& partition = response.responses.at(0).partition_responses.at(0);
    if (partition.error_code != KafkaError::kNone) return;
    if (acknowledged_.lower_bound(partition.base_offset) != acknowledged_.end())
      cluster_.violate("B3: an offset of the ledger is assigned again");
    acknowledged_[partition.base_offset] = time;
    oracle_.on_acknowledged(id_, partition.base_offset + 1);
    step_ = Step::kCommit;
  });
}

void LedgerClient::commit() {
  if (cluster_.topic(broker::kOffsetsTopic) == nullptr)
    return ask<kafka::FindCoordinatorResponse>(
        any_node(), 3, kafka::FindCoordinatorRequest{kLedger}, [](const auto& /*response*/) {});
  const kafka::OffsetCommitRequest request{
      .group_id = kLedger,
      .topics = {{topic_, {}, {{id_.partition, acknowledged_.rbegin()->first + 1}}}}};
  ask<kafka::OffsetCommitResponse>(
      leader_of(broker::kOffsetsTopic), 9, request, [this](const auto& /*response*/) {
        const bool has_backup =
            std::ranges::any_of(cluster_.image().backups().all(), [&](const auto& each) {
              return each.second.image_end > cluster_.topic(topic_)->created_at;
            });
        step_ = client_.random().chance(1, 3) ? Step::kDeleteRecords : Step::kProduce;
        if (!has_backup || client_.random().chance(11, 12)) return;
        step_ = Step::kDelete;
        choose_backup(cluster_.image());
      });
}

/// The records of a scheduled backup are newer than its offsets.
void LedgerClient::choose_backup(const controller::MetadataImage& image) {
  backup_time_ = kNoTimestamp;
  if (client_.random().chance(1, 2)) return;
  for (const auto& [number, backup] : image.backups().all()) {
    if (backup.is_complete && number > image.topic(topic_)->created_at) backup_time_ = backup.time;
  }
}

void LedgerClient::delete_records() {
  step_ = Step::kProduce;
  const kafka::DeleteRecordsRequest request{
      {{topic_, {{id_.partition, acknowledged_.rbegin()->first}}}}, 2'000};
  ask<kafka::DeleteRecordsResponse>(leader_of(topic_), 2, request, [](const auto& /*response*/) {});
}

void LedgerClient::delete_topic() {
  ask<kafka::DeleteTopicsResponse>(
      any_node(), 5, kafka::DeleteTopicsRequest{.topic_names = {topic_}, .timeout_ms = 5'000},
      [](const auto& /*response*/) {});
}

void LedgerClient::restore() {
  // Backups without the topic are made meanwhile.
  if (!is_stopping_ && client_.random().chance(24, 25)) return act_later();
  const auto& backups = cluster_.image().backups();
  const auto has_topic = [&](const auto& each) {
    return backups.can_restore(each.second) && each.second.image_end < deleted_at_;
  };
  if (std::ranges::none_of(backups.all(), has_topic)) step_ = Step::kStopped;
  const auto is_chosen = [&](const auto& each) {
    return has_topic(each) && each.second.time == backup_time_;
  };
  if (std::ranges::none_of(backups.all(), is_chosen)) backup_time_ = kNoTimestamp;
  const bool verifies = backup_time_ != kNoTimestamp && verified_time_ms_ != backup_time_.value();
  const kafka::ManageBackupsRequest request{
      .action = static_cast<std::int8_t>(verifies ? kafka::BackupAction::kVerify
                                                  : kafka::BackupAction::kRestoreTopic),
      .timeout_ms = 5'000,
      .time_ms = backup_time_.value(),
      .topics = {topic_},
      .new_name = verifies ? "" : fmt::format("{}{}", kLedger, restores_)};
  ask<kafka::ManageBackupsResponse>(any_node(), 0, request, [this, verifies](const auto& response) {
    if (response.error_code != KafkaError::kNone) return;
    const std::string& problem = response.topics.at(0).problem;
    if (verifies && problem.empty()) verified_time_ms_ = response.backups.at(0).time_ms;
    if (verifies || problem.empty() || verified_time_ms_ != response.backups.at(0).time_ms) return;
    // A faulty bucket, a repeated request and stopped nodes are not the backup's fault, nor its
    // expiry.
    for (const char* const cause : {"corrupt", "--as", "more nodes", "does not exist", "missing"}) {
      if (problem.find(cause) != std::string::npos) return;
    }
    cluster_.violate("B5: a verified backup is not restored: " + problem);
  });
}

/// By topic id, so that only a coordinator that knows the restored topic responds with an offset.
void LedgerClient::fetch_offset() {
  kafka::OffsetFetchRequest request;
  request.groups.emplace_back().group_id = kLedger;
  request.groups.back().topics = {{"", id_.topic_id, {id_.partition}}};
  ask<kafka::OffsetFetchResponse>(
      leader_of(broker::kOffsetsTopic), 10, request, [this](const auto& response) {
        if (response.groups.at(0).error_code != KafkaError::kNone) return;
        const auto& partition = response.groups.at(0).topics.at(0).partitions.at(0);
        if (partition.error_code != KafkaError::kNone) return;
        if (partition.committed_offset != kNoOffset && partition.committed_offset < restored_start_)
          cluster_.violate(
              "B3: the restored group is below the log start offset, and would skip to the end");
        if (partition.committed_offset != restored_offset_)
          cluster_.violate(fmt::format("B3: the restored group is at offset {}, not {}",
                                       partition.committed_offset.value(),
                                       restored_offset_.value()));
        step_ = Step::kRead;
      });
}

void LedgerClient::read() {
  if (acknowledged_.lower_bound(position_) == acknowledged_.end()) {
    step_ = Step::kProduce;
    return act();
  }
  const kafka::FetchRequest request{.max_wait_ms = 500,
                                    .min_bytes = 1,
                                    .topics = {{.topic = topic_,
                                                .partitions = {{.partition = id_.partition,
                                                                .fetch_offset = position_,
                                                                .partition_max_bytes = 1 << 20}}}}};
  ask<kafka::FetchResponse>(leader_of(topic_), 12, request, [this](const auto& response) {
    const auto& partition = response.responses.at(0).partitions.at(0);
    if (partition.error_code == KafkaError::kOffsetOutOfRange) {
      const controller::TierState* const tier = cluster_.image().tier(id_);
      if (tier == nullptr || tier->start <= position_)
        return cluster_.violate("B3: the restored ledger lacks offset " + to_string(position_));
      position_ = tier->start;  // retention has begun again
    }
    CHECK(broker::visit_batches(partition.records.value_or(BytesChain()), position_,
                                [&](const kafka::BatchHeader& header, ByteView /*batch*/) {
                                  if (header.base_offset != position_ ||
                                      (acknowledged_.contains(position_) &&
                                       acknowledged_.at(position_) != header.base_timestamp))
                                    cluster_.violate(
                                        "B3: the restored ledger has another record at offset " +
                                        to_string(position_));
                                  position_ = header.end_offset();
                                  return Status();
                                }));
  });
}

std::string LedgerClient::describe() const {
  return fmt::format("{}: step {}, position {}, {} records\n", topic_, static_cast<int>(step_),
                     position_.value(), acknowledged_.size());
}

}  // namespace millrace::sim
