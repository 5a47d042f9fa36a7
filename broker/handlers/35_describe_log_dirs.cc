#include "broker/handlers/35_describe_log_dirs.h"

#include <algorithm>
#include <set>

#include "broker/handlers/error_map.h"
#include "broker/transactions/late_transaction.h"

namespace millrace::broker {

namespace {

using kafka::DescribeLogDirsRequest;
using kafka::DescribeLogDirsResponse;
using kafka::KafkaError;

bool hides_topics(Desk& desk, const Call& call) {
  const Access access = desk.access(call).unaudited();
  return std::ranges::any_of(desk.metadata().image().topics(), [&](const controller::Topic* topic) {
    return !access.topic(Operation::kDescribe, topic->name);
  });
}

class Measuring final : public Gathering<SizeAnswer> {
 public:
  explicit Measuring(Call call) : Gathering(std::move(call), 0) {}

  struct Part {
    std::string topic;
    TopicPartitionId id;
  };

  std::uint32_t add(Part part) {
    parts_.push_back(std::move(part));
    answers_.emplace_back();
    expect();
    return static_cast<std::uint32_t>(parts_.size() - 1);
  }

  void finish(Desk& desk) override {
    DescribeLogDirsResponse response;
    response.has_authorizer = desk.config().authorizer != nullptr;
    response.hides_topics = response.has_authorizer && hides_topics(desk, call_);
    auto& directory = response.results.emplace_back();
    directory.log_dir = desk.config().log_directory;
    if (const auto& space_of = desk.config().disk_space) {
      if (const auto space = space_of()) {
        directory.total_bytes = static_cast<std::int64_t>(space->total_bytes);
        directory.usable_bytes = static_cast<std::int64_t>(space->free_bytes);
      }
    }
    const auto& is_full = desk.config().is_disk_full;
    directory.is_full = is_full && is_full();
    const DiskSlowness& disk = desk.metadata().disk();
    directory.slow_reason = disk.hang.empty() ? disk.reason : disk.hang;
    if (const auto& certificate_of = desk.config().certificate) {
      auto certificate = certificate_of();
      response.certificate_state = certificate.state;
      response.certificate_problem = std::move(certificate.problem);
    }
    for (std::size_t slot = 0; slot < parts_.size(); ++slot) {
      if (answers_[slot].error && answers_[slot].error->code == ErrorCode::kStorageError) {
        directory.error_code = KafkaError::kKafkaStorageError;  // out of use as a whole
        directory.topics.clear();
        break;
      }
      if (answers_[slot].error) continue;  // not in the directory
      const Part& part = parts_[slot];
      if (directory.topics.empty() || directory.topics.back().name != part.topic) {
        directory.topics.emplace_back().name = part.topic;
      }
      auto& partition = directory.topics.back().partitions.emplace_back();
      partition.partition_index = part.id.partition;
      partition.partition_size = static_cast<std::int64_t>(answers_[slot].bytes);
      if (const auto& compaction = answers_[slot].compaction) {
        partition.compacted_end = compaction->end;
        partition.dirty_ratio = compaction->dirty_ratio;
        partition.compaction_error = compaction->error;
      }
      const ScrubStats& scrub = answers_[slot].scrub;
      partition.scrubbed_ms = scrub.completed.value();
      partition.damage = scrub.damage;
      partition.waits_for_repair = scrub.waits_for_repair;
      const auto& open = answers_[slot].oldest_transaction;
      if (is_late(open, desk.metadata().settings(), desk.now().wall)) {
        partition.late_producer_id = open->producer;
        partition.late_transaction_offset = open->first_offset;
      }
    }
    desk.reply(call_, response);
  }

 private:
  std::vector<Part> parts_;
};

std::set<std::pair<std::string_view, PartitionIndex>> partitions_named(
    const DescribeLogDirsRequest& request) {
  std::set<std::pair<std::string_view, PartitionIndex>> named;
  if (!request.topics) return named;
  for (const auto& topic : *request.topics) {
    for (const PartitionIndex index : topic.partitions) named.emplace(topic.topic, index);
  }
  return named;
}

}  // namespace

void start_describe_log_dirs(Desk& desk, Call call, DescribeLogDirsRequest request) {
  if (!desk.access(call).cluster(Operation::kDescribe)) {
    DescribeLogDirsResponse refusal;
    refusal.error_code = KafkaError::kClusterAuthorizationFailed;
    desk.reply(call, refusal);
    return;
  }
  const Token token = desk.next_token();
  const auto named = partitions_named(request);
  auto measuring = std::make_unique<Measuring>(std::move(call));
  for (const controller::Topic* topic : desk.metadata().image().topics()) {
    for (std::size_t index = 0; index < topic->partitions.size(); ++index) {
      const auto& replicas = topic->partitions[index].replicas;
      const TopicPartitionId id{topic->id, PartitionIndex(static_cast<std::int32_t>(index))};
      const bool is_here =
          std::find(replicas.begin(), replicas.end(), desk.config().node_id) != replicas.end();
      if (!is_here || (request.topics && !named.contains({topic->name, id.partition}))) continue;
      desk.ask(desk.owner_of(id),
               SizeAsk{desk.asker(token), measuring->add({topic->name, id}), id});
    }
  }
  if (measuring->is_complete()) {
    measuring->finish(desk);
  } else {
    desk.keep(token, std::move(measuring));
  }
}

}  // namespace millrace::broker
