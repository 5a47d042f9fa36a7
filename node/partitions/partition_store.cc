#include "node/partitions/partition_store.h"

#include "broker/memory_limits.h"
#include "broker/topic_traits.h"
#include "controller/metadata/codec.h"
#include "controller/metadata/effective_settings.h"
#include "node/log/log.h"
#include "node/partitions/assignment.h"
#include "node/writer/background_unlinker.h"
#include "node/writer/run_all.h"
#include "storage/whole_file.h"

namespace millrace::node {
namespace {

using AssignedPartitions = std::vector<storage::AssignedPartition>;

/// There until the cluster knows that this disk has taken the place of another.
constexpr const char* kNewDiskFile = "/.new-disk";

/// A smaller index is not worth the syncs that would save it.
constexpr std::uint64_t kRecoveredIndexBytesMin = 4 << 10;

bool has_other_replicas(const controller::MetadataImage& image, const TopicPartitionId& id) {
  const auto* partition = image.partition(id);
  return partition != nullptr && partition->replicas.size() > 1;
}

void report_lost(const controller::MetadataImage& image, AssignedPartitions lost,
                 bool is_new_disk) {
  const auto is_expected = [&](const auto& each) {
    return is_new_disk && has_other_replicas(image, each.id);
  };
  if (const auto count = std::erase_if(lost, is_expected); count > 0)
    log_info("the disk is new: its replicas copy their records from the leaders",
             {{"replicas", count}});
  for (const auto& each : lost) {
    log_error(
        "the directory of a partition has vanished or does not name its topic: the partition is "
        "offline",
        {{"topic", each.topic}, {"partition", each.id.partition.value()}});
  }
}

}  // namespace

/// Shared with the removal on the pool: one at a time, and at most one that waits.
struct PartitionStore::Removal {
  std::atomic<bool> waits = false;
  Mutex running;  // guards the directories whose names end in -delete
};

PartitionStore::PartitionStore(storage::FileSystem& files,
                               std::unique_ptr<storage::LogDirectory> directory, const Clock& clock,
                               IoPool& pool, Options options)
    : files_(files),
      directory_(std::move(directory)),
      clock_(clock),
      pool_(pool),
      options_(options),
      removal_(std::make_shared<Removal>()) {}

Status PartitionStore::expect_all(const controller::MetadataImage& image) {
  if (directory_->materialised_offset() >= 0) return {};
  if (!assigned_partitions(image, options_.node_id, Offset(0)).empty())
    RETURN_IF_ERROR(
        storage::replace_whole_file(files_, directory_->path() + kNewDiskFile, as_bytes("1\n")));
  return directory_->note_upto(image.end_offset().value() - 1);
}

Result<PartitionStore::Opened> PartitionStore::open_all(
    const controller::MetadataImage& image,
    absl::AnyInvocable<void(std::size_t done, std::size_t all)> progress) {
  auto assigned = assigned_partitions(image, options_.node_id, Offset(0));
  ASSIGN_OR_RETURN(const auto materialised,
                   directory_->materialise(assigned, image.end_offset().value() - 1));
  for (const auto& path : materialised.strays) {
    log_warn(
        "the metadata does not assign this partition here: its data is kept aside; remove it with "
        "millrace storage remove-strays when it is no longer needed",
        {{"directory", path}});
  }
  if (const auto& fault = directory_->high_watermark_fault()) {
    log_warn("the high watermarks of the previous run are not known: replicas learn them again",
             {{"reason", *fault}});
  }
  ASSIGN_OR_RETURN(const bool is_new_disk, files_.exists(directory_->path() + kNewDiskFile));
  report_lost(image, materialised.lost, is_new_disk);
  Opened opened;
  for (const auto& each : materialised.lost) {
    const bool has_others = has_other_replicas(image, each.id);
    if (has_others) vanished_.insert(each.id);
    // A new disk may have the directory id of the old one: then the controller cannot tell.
    if (has_others || (is_new_disk && image.version_level() >= controller::kReplicationVersion))
      opened.incomplete.push_back(each.id);
  }
  std::erase_if(assigned, [&](const storage::AssignedPartition& each) {
    for (const auto& lost : materialised.lost) {
      if (lost.id == each.id) return true;
    }
    return false;
  });
  const auto all = assigned.size();
  ASSIGN_OR_RETURN(auto logs, recover_logs(
                                  files_, run_all_on(pool_), to_recover(image, assigned),
                                  [&](std::size_t done) { progress(done, all); },
                                  broker::MemoryLimits(*options_.settings, 1).producers()));
  // Which of them had acknowledged more than they have now nobody can tell.
  const bool has_lost_journal = directory_->journal_damage() && directory_->needs_journal();
  std::vector<storage::OpenLog> open;
  open.reserve(logs.size());
  for (const auto& each : logs) {
    open.push_back(each.open);
    const bool may_lack = each.log->corruption() || has_lost_journal;
    if (may_lack && has_other_replicas(image, each.open.id))
      opened.incomplete.push_back(each.open.id);
  }
  ASSIGN_OR_RETURN(auto journal, directory_->create_journal(options_.journal_bytes, open));
  opened.writer = std::make_unique<storage::DirectoryWriter>(
      files_, directory_->path(), std::move(journal), unlink_in_background(files_, pool_));
  for (const auto& each : open) opened.writer->add_log(each);
  for (const auto& each : assigned) names_[each.directory_name()] = each.id;
  opened.log_count = logs.size();
  opened.lost = materialised.lost.size();
  opened.logs = by_shard(std::move(logs));
  RETURN_IF_ERROR(reserve_space());
  remove_deleted_later();
  return opened;
}

void PartitionStore::allow_rebuild() {
  may_rebuild_ = true;
  (void)storage::remove_if_there(files_, directory_->path() + kNewDiskFile);  // or told once more
}

/// Before clients can take it.
Status PartitionStore::reserve_space() {
  ASSIGN_OR_RETURN(const auto goal, storage::reserve_goal(files_, directory_->path()));
  ASSIGN_OR_RETURN(const auto taken, storage::reserve_space(files_, directory_->path(), goal));
  if (taken < goal) {
    log_warn("the disk is nearly full: a start may find no space for its recovery; free some",
             {{"directory", directory_->path()}, {"reserved_bytes", taken}, {"of", goal}});
  }
  return {};
}

std::vector<LogToRecover> PartitionStore::to_recover(const controller::MetadataImage& image,
                                                     const AssignedPartitions& partitions) {
  std::map<TopicPartitionId, const storage::FoundPartition*> found;
  for (const auto& each : directory_->found()) found[each.id] = &each;
  const auto settings = controller::effective_settings(*options_.settings, image, options_.node_id);
  const auto index_bytes =
      static_cast<std::uint64_t>(settings.get_long("millrace.index.cache.bytes"));
  std::vector<LogToRecover> logs;
  logs.reserve(partitions.size());
  for (const auto& each : partitions) {
    const auto* topic = image.topic(each.id.topic_id);
    LogToRecover log;
    log.topic = each.topic;
    log.input.id = each.id;
    log.input.directory = directory_->path() + "/" + each.directory_name();
    log.input.config = broker::log_config_of(settings, *topic, each.id);
    log.input.now = clock_.wall_now();
    if (const auto old = found.find(each.id); old != found.end()) {
      log.input.recovery_point = old->second->recovery_point;
      log.input.recorded_end = old->second->recorded_end;
      log.input.log_start = old->second->log_start;
      log.input.high_watermark = old->second->high_watermark;
      log.input.compaction = old->second->compaction;
      log.input.is_checkpointed = directory_->was_checkpointed();
      log.input.active_index_bytes_max =
          std::max(kRecoveredIndexBytesMin, index_bytes / partitions.size());
    }
    logs.push_back(std::move(log));
  }
  return logs;
}

LogsByShard PartitionStore::by_shard(std::vector<RecoveredLog> logs) const {
  LogsByShard result(options_.shard_count);
  for (auto& each : logs) {
    const auto shard = broker::shard_of(each.open.id, options_.shard_count);
    result[shard.value()].push_back({each.open.id, each.open.topic, std::move(each.log)});
  }
  return result;
}

Result<std::vector<RecoveredLog>> PartitionStore::make(const controller::MetadataImage& image,
                                                       const AssignedPartitions& partitions) {
  const storage::RunAll run_all = run_all_in_background_on(pool_);
  RETURN_IF_ERROR(directory_->create_partitions(partitions, run_all));
  ASSIGN_OR_RETURN(
      auto logs, recover_logs(files_, run_all, to_recover(image, partitions), [](std::size_t) {}));
  // Once an image with these partitions is out they may be written to, so from now on one without
  // its directory is lost. After a failure the offset stays, and the next start makes what is
  // missing.
  if (!creation_failed_) {
    RETURN_IF_ERROR(directory_->note_upto(image.end_offset().value() - 1));
  }
  return logs;
}

bool PartitionStore::is_name_taken(const storage::AssignedPartition& partition) const {
  const auto found = names_.find(partition.directory_name());
  return found != names_.end() && found->second != partition.id;
}

/// Whether the shards were told that the replica is not here any more, and it is not deleted yet.
bool PartitionStore::is_leaving(const controller::MetadataImage& published,
                                const storage::AssignedPartition& partition) const {
  if (released_.contains(partition.id)) return true;
  if (!names_.contains(partition.directory_name())) return false;
  const auto* known = published.partition(partition.id);
  return known == nullptr || !controller::contains(known->replicas, options_.node_id);
}

/// What the image has from `from` on and this directory has not, and what is to be rebuilt.
AssignedPartitions PartitionStore::missing(const controller::MetadataImage& image,
                                           Offset from) const {
  const bool rebuilds = may_rebuild_ && !vanished_.empty();
  auto partitions = assigned_partitions(image, options_.node_id, rebuilds ? Offset(0) : from);
  std::erase_if(partitions, [&](const storage::AssignedPartition& each) {
    const auto found = names_.find(each.directory_name());
    if (found != names_.end() && found->second == each.id) return true;
    return Offset(each.created_at) < from && !vanished_.contains(each.id);
  });
  return partitions;
}

std::optional<NewLogs> PartitionStore::create_new(const controller::MetadataImage& image,
                                                  const controller::MetadataImage& published,
                                                  Offset from) {
  NewLogs made = no_new_logs();
  const auto begin = std::min(from, no_space_since_.value_or(from));
  for (const auto& each : assigned_partitions(image, options_.node_id, begin)) {
    if (is_leaving(published, each)) return std::nullopt;
  }
  const auto partitions = missing(image, begin);
  for (const auto& each : partitions) {
    if (is_name_taken(each)) return std::nullopt;
  }
  if (!partitions.empty()) {
    auto logs = make(image, partitions);
    if (!logs) {
      made.is_complete = !note_failure(logs.error(), partitions.size(), begin);
      return made;
    }
    for (const auto& each : partitions) {
      names_[each.directory_name()] = each.id;
      vanished_.erase(each.id);
    }
    for (const auto& each : *logs) made.open.push_back(each.open);
    made.logs = by_shard(std::move(*logs));
  }
  // What is there from an earlier time counts as lost from now on, too, should it vanish.
  if (partitions.empty() && !creation_failed_ && !no_space_since_) {
    if (auto noted = directory_->note_upto(image.end_offset().value() - 1); !noted)
      note_failure(noted.error(), 0, begin);
  }
  if (std::exchange(no_space_since_, std::nullopt) && !partitions.empty()) {
    log_info("the disk has space again: the new partitions that lacked it are made",
             {{"directory", directory_->path()}});
  }
  return made;
}

/// Whether it is worth while to try again.
bool PartitionStore::note_failure(const Error& error, std::size_t count, Offset from) {
  if (error.code != ErrorCode::kNoSpace) {
    creation_failed_ = true;
    log_error("new partitions are offline until the next start",
              {{"count", count}, {"reason", error.message}});
    return false;
  }
  if (!no_space_since_) {
    log_error("no space left on the disk: new partitions are offline until space is freed",
              {{"count", count}, {"reason", error.message}});
  }
  no_space_since_ = from;
  return true;
}

void PartitionStore::delete_partitions(const std::vector<TopicPartitionId>& ids) {
  for (const TopicPartitionId& id : ids) released_.extract(id);
  // Also after a failure: a name that stays taken would keep every later topic from being
  // published.
  const std::set<TopicPartitionId> deleted(ids.begin(), ids.end());
  std::erase_if(names_, [&](const auto& each) { return deleted.contains(each.second); });
  if (auto status = directory_->delete_partitions(ids); !status) {
    log_error("cannot delete the directory of a partition; the next start sets it aside",
              {{"reason", status.error().message}});
  }
  remove_deleted_later();
}

void PartitionStore::remove_deleted_later() {
  // remove_deleted() reads nothing of the LogDirectory that changes. One that has not begun yet
  // will also find what is renamed from now on.
  if (removal_->waits.exchange(true)) return;
  pool_.post([this, removal = removal_] {
    const MutexLock lock(removal->running);
    removal->waits = false;
    if (auto status = directory_->remove_deleted(); !status) {
      log_warn("cannot free the space of deleted partitions; the next deletion tries again",
               {{"reason", status.error().message}});
    }
  });
}

}  // namespace millrace::node
