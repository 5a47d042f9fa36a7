#include "tests/sim/cluster/directory_actor.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "broker/topic_traits.h"
#include "controller/metadata/effective_settings.h"
#include "node/partitions/assignment.h"
#include "storage/recovery.h"

namespace millrace::sim {
namespace {

/// The real writer checkpoints by time and bytes; the simulation, once in this many rounds.
constexpr std::uint64_t kRoundsPerCheckpoint = 64;
/// The delay before a round is retried for which the journal had no space.
constexpr Duration kRoundRetry = std::chrono::milliseconds(100);

void run_all(std::vector<Task> tasks) {
  for (Task& task : tasks) std::move(task)();
}

}  // namespace

Result<DirectoryActor::Logs> DirectoryActor::open(const controller::MetadataImage& image,
                                                  TimestampMs now) {
  // A real start has reserved disk space, which is not simulated.
  disk_.copies_on_write = false;
  ASSIGN_OR_RETURN(directory_,
                   storage::LogDirectory::open(disk_, kPath, options_.cluster_id, options_.node));
  const std::int64_t last = image.end_offset().value() - 1;
  if (directory_->materialised_offset() < 0 && last >= 0)
    RETURN_IF_ERROR(directory_->note_upto(last));
  const auto assigned = node::assigned_partitions(image, options_.node, Offset(0));
  ASSIGN_OR_RETURN(const auto materialised, directory_->materialise(assigned, last));
  for (const auto& each : materialised.lost) {
    lost_.insert(each.id);
    loss_ = "a directory is gone";
  }
  Logs logs(options_.shards);
  std::vector<storage::OpenLog> open;
  for (const auto& each : assigned) {
    if (lost_.contains(each.id)) continue;
    ASSIGN_OR_RETURN(auto log, recover(image, each, true, now));
    if (const auto& damage = log->corruption()) {
      lost_.insert(each.id);
      loss_ = fmt::format("{} at byte {}, from offset {} on: {}", damage->file, damage->position,
                          damage->first_offset.value(), damage->what);
    }
    open.push_back({each.id, each.topic, log->directory(), log->durable_end(), log->log_start()});
    add(logs, each, std::move(log));
  }
  ASSIGN_OR_RETURN(auto journal, directory_->create_journal(storage::kJournalBytesMin, open));
  writer_ = std::make_unique<storage::DirectoryWriter>(disk_, kPath, std::move(journal));
  for (const auto& each : open) writer_->add_log(each);
  disk_.copies_on_write = random_.chance(1, 4);
  return logs;
}

Result<std::unique_ptr<storage::Log>> DirectoryActor::recover(
    const controller::MetadataImage& image, const storage::AssignedPartition& partition,
    bool is_known, TimestampMs now) {
  const auto settings = controller::effective_settings(*options_.settings, image);
  storage::RecoveryInput input;
  input.id = partition.id;
  input.directory = directory_->path() + "/" + partition.directory_name();
  input.config = broker::log_config_of(settings, *image.topic(partition.id.topic_id), partition.id);
  input.now = now;
  const auto& found = directory_->found();
  const auto old = std::find_if(found.begin(), found.end(),
                                [&](const auto& each) { return each.id == partition.id; });
  if (is_known && old != found.end()) {
    input.recovery_point = old->recovery_point;
    input.recorded_end = old->recorded_end;
    input.log_start = old->log_start;
    input.compaction = old->compaction;
    input.is_checkpointed = directory_->was_checkpointed();
    input.active_index_bytes_max =
        static_cast<std::uint64_t>(settings.get_long("millrace.index.cache.bytes"));
  }
  ASSIGN_OR_RETURN(auto state, storage::recover_log(disk_, input));
  return std::make_unique<storage::Log>(std::move(state), input.config);
}

void DirectoryActor::add(Logs& logs, const storage::AssignedPartition& partition,
                         std::unique_ptr<storage::Log> log) {
  open_.insert(partition.id);
  logs[broker::shard_of(partition.id, options_.shards).value()].push_back(
      {partition.id, partition.topic, std::move(log)});
}

Result<DirectoryActor::Logs> DirectoryActor::create_missing(const controller::MetadataImage& image,
                                                            TimestampMs now) {
  Logs logs(options_.shards);
  auto missing = node::assigned_partitions(image, options_.node, Offset(0));
  std::erase_if(missing, [&](const auto& each) {
    return open_.contains(each.id) || (lost_.contains(each.id) && !may_rebuild_);
  });
  if (missing.empty()) return logs;
  RETURN_IF_ERROR(directory_->create_partitions(missing));
  for (const auto& each : missing) {
    ASSIGN_OR_RETURN(auto log, recover(image, each, false, now));
    writer_->add_log({each.id, each.topic, log->directory(), log->durable_end(), log->log_start()});
    add(logs, each, std::move(log));
  }
  RETURN_IF_ERROR(directory_->note_upto(image.end_offset().value() - 1));
  return logs;
}

bool DirectoryActor::is_leaving(const controller::MetadataImage& image,
                                const controller::MetadataImage& published) const {
  const auto assigned = node::assigned_partitions(image, options_.node, Offset(0));
  return std::any_of(assigned.begin(), assigned.end(), [&](const auto& each) {
    const auto* known = published.partition(each.id);
    const bool is_known = known != nullptr && controller::contains(known->replicas, options_.node);
    return open_.contains(each.id) && !is_known;
  });
}

void DirectoryActor::release_partition(const TopicPartitionId& id) {
  if (!held_.empty() || !writer_->quiet())
    return exits_.post(Duration(1'000'000), [this, id] { release_partition(id); });
  writer_->remove_log(id);
  deliver();
  work();
}

Status DirectoryActor::mark_clean() {
  auto checkpoint = writer_->start_checkpoint();
  checkpoint->run(run_all);
  writer_->finish_checkpoint(std::move(checkpoint));
  if (const auto& error = writer_->fenced()) return fail(*error);
  return directory_->mark_clean(writer_->is_checkpointed() ? storage::CleanShutdown::kCheckpointed
                                                           : storage::CleanShutdown::kIncomplete);
}

void DirectoryActor::hang(Duration time) {
  if (std::exchange(is_hung_, true)) return;
  exits_.post(time, [this] {
    is_hung_ = false;
    for (auto& op : std::exchange(held_, {})) write(std::move(op));
  });
}

std::optional<node::PendingDiskOperation> DirectoryActor::pending_operation() const {
  if (held_.empty()) return std::nullopt;
  return node::PendingDiskOperation{"write", exits_.now() - held_since_};
}

void DirectoryActor::write(storage::WriteOp op) {
  if (is_hung_) {
    if (held_.empty()) held_since_ = exits_.now();
    return held_.push_back(std::move(op));
  }
  writer_->submit(std::move(op));
  deliver();
  work();
}

void DirectoryActor::deliver() {
  auto events = writer_->take_events();
  if (!events.empty()) exits_.deliver(std::move(events));
  const auto removed = writer_->take_removed_logs();
  if (removed.empty()) return;
  // If the disk fails, a directory stays. That is harmless: a returning replica finds an old log.
  (void)directory_->delete_partitions(removed);
  (void)directory_->remove_deleted();
  for (const TopicPartitionId& id : removed) {
    open_.erase(id);
    lost_.erase(id);
  }
}

/// What the writer's thread does in one turn.
void DirectoryActor::work() {
  if (round_out_) return;
  if (finish_job_) {
    std::exchange(finish_job_, nullptr)();
    job_out_ = false;
  }
  if (!job_out_ && !begin_file_changes() &&
      (writer_->wants_checkpoint() || rounds_ >= kRoundsPerCheckpoint))
    begin_checkpoint();
  auto round = writer_->start_round();
  deliver();
  if (!round) return;
  round_out_ = true;
  ++rounds_;
  sync_meter_.begin_round(writer_->counters().bytes_written, exits_.now());
  run_round(sync_time(), std::make_shared<std::unique_ptr<storage::CommitRound>>(std::move(round)));
}

/// The round completes on the disk some time before the writer is notified.
void DirectoryActor::run_round(Duration delay,
                               std::shared_ptr<std::unique_ptr<storage::CommitRound>> round) {
  exits_.post(delay, [this, round] {
    (*round)->run(run_all);
    if ((*round)->lacks_space()) return run_round(kRoundRetry, round);
    exits_.post(Duration(random_.between(1'000, 50'000)), [this, round] {
      round_out_ = false;
      sync_meter_.end_round(exits_.now());
      writer_->finish_round(std::move(*round));
      deliver();
      work();
    });
  });
}

bool DirectoryActor::begin_file_changes() {
  auto batch = writer_->start_file_changes();
  if (!batch) return false;
  job_out_ = true;
  auto out = std::make_shared<std::unique_ptr<storage::FileChangeBatch>>(std::move(batch));
  exits_.post(2 * sync_time(), [this, out] {
    (*out)->run(run_all);
    finish_job_ = [this, out] { writer_->finish_file_changes(std::move(*out)); };
    work();
  });
  return true;
}

void DirectoryActor::begin_checkpoint() {
  auto checkpoint = writer_->start_checkpoint();
  if (!checkpoint) return;
  rounds_ = 0;
  job_out_ = true;
  auto out = std::make_shared<std::unique_ptr<storage::Checkpoint>>(std::move(checkpoint));
  exits_.post(4 * sync_time(), [this, out] {
    (*out)->run(run_all);
    finish_job_ = [this, out] { writer_->finish_checkpoint(std::move(*out)); };
    work();
  });
}

}  // namespace millrace::sim
