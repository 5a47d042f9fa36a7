#include "storage/log_directory.h"

#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/utf8.h"
#include "storage/checkpoint_file.h"
#include "storage/journal_redo.h"
#include "storage/partition_metadata.h"
#include "storage/strays.h"
#include "storage/whole_file.h"

namespace millrace::storage {

namespace {

constexpr const char* kMetaFile = "/meta.properties";
constexpr const char* kMaterialisedFile = "/materialised-offset";
constexpr const char* kCleanFile = "/.clean-shutdown";
constexpr std::string_view kCheckpointedText = "checkpointed\n";
constexpr std::string_view kJournaledText = "journaled\n";
constexpr const char* kPartitionFile = "/partition.metadata";
constexpr const char* kJournalFiles[] = {"/journal.0", "/journal.1"};
constexpr std::string_view kDeleteSuffix = "-delete";
/// A directory of ours that is no topic's; the metadata log looks after itself.
constexpr std::string_view kMetadataDirectory = "__cluster_metadata-0";

/// What Linux allows for one name in a directory; a topic's name alone may have 249.
constexpr std::size_t kFileNameBytesMax = 255;

/// Another name for a partition's directory: the same with `tail` behind it. Where that would be
/// too long the topic's name is cut; the partition's number stays, and `tail` has the topic's id.
std::string name_with(const std::string& path, std::string_view tail) {
  const auto topic_at = path.rfind('/') + 1;
  const auto number_at = path.rfind('-');
  const auto left = kFileNameBytesMax - (path.size() - number_at) - tail.size();
  const auto topic_bytes = std::min(number_at - topic_at, left);
  return path.substr(0, topic_at + topic_bytes) + path.substr(number_at) + std::string(tail);
}

Result<DirectoryIdentity> parse_identity(std::string_view text, const std::string& path) {
  const auto cluster = property_of(text, "cluster.id");
  const auto node = property_of(text, "node.id");
  const auto directory = property_of(text, "directory.id");
  std::int32_t node_id = -1;
  if (property_of(text, "broker.id")) return fail(directory_of_kafka(path));
  if (property_of(text, "version") != "1" || !cluster || !node || !directory ||
      !absl::SimpleAtoi(*node, &node_id)) {
    return fail(
        ErrorCode::kCorrupt,
        fmt::format("{}{} lacks version=1, cluster.id, node.id or directory.id", path, kMetaFile));
  }
  const auto id = Uuid::parse(*directory);
  if (!id) {
    return fail(ErrorCode::kCorrupt, fmt::format("{}{} has an invalid directory.id: {}", path,
                                                 kMetaFile, id.error().message));
  }
  return DirectoryIdentity{*cluster, NodeId(node_id), DirectoryId(*id)};
}

/// Renames a partition's directory to `<name><tag><suffix>`, with a number behind the tag where
/// that is taken: a replica can leave, return and leave again. Returns the new path.
Result<std::string> set_aside(FileSystem& files, const std::string& path, std::string_view tag,
                              std::string_view suffix) {
  std::string target = name_with(path, fmt::format("{}{}", tag, suffix));
  for (int i = 2; files.exists(target).value_or(false); ++i)
    target = name_with(path, fmt::format("{}.{}{}", tag, i, suffix));
  RETURN_IF_ERROR(files.rename(path, target));
  return target;
}

/// The name of a new partition's directory may be taken: by what a crash left of the same creation,
/// or by records whose partition.metadata cannot be read. Those must not become part of the new
/// log.
Status make_directory(FileSystem& files, const std::string& path, const TopicId& topic) {
  const auto created = files.create_directory(path);
  if (created || created.error().code != ErrorCode::kAlreadyExists) return created;
  ASSIGN_OR_RETURN(const auto names, files.list(path));
  const bool has_records = std::any_of(names.begin(), names.end(), [](const std::string& name) {
    return name != kPartitionFile + 1;
  });
  if (!has_records) return {};
  RETURN_IF_ERROR(set_aside(files, path, ".before-" + topic.to_string(), kStraySuffix));
  return files.create_directory(path);
}

}  // namespace

std::string configured_directory(FileSystem& files, const std::string& path) {
  const auto older = latin1_from_utf8(path);
  if (!older || *older == path || files.exists(path).value_or(true)) return path;
  return files.exists(*older).value_or(false) ? *older : path;
}

Error directory_of_kafka(const std::string& path) {
  return {ErrorCode::kInvalidArgument,
          fmt::format("{} is a data directory of Apache Kafka, which Millrace cannot read: use an "
                      "empty directory, and copy the topics with MirrorMaker 2",
                      path)};
}

std::string AssignedPartition::directory_name() const {
  return fmt::format("{}-{}", topic, id.partition.value());
}

Status LogDirectory::check_unformatted(FileSystem& files, const std::string& path,
                                       const std::vector<std::string>& prepared) {
  const auto names = files.list(path);
  if (!names && names.error().code == ErrorCode::kNotFound) return {};
  if (!names) return fail(names.error());
  if (std::find(names->begin(), names->end(), kMetaFile + 1) != names->end()) {
    return fail(ErrorCode::kAlreadyExists, path + " is formatted already");
  }
  const bool foreign = std::any_of(names->begin(), names->end(), [&](const std::string& name) {
    return name != "lost+found" && name != kLockFile + 1 && name != kMaterialisedFile + 1 &&
           !name.ends_with(".tmp") &&
           std::find(prepared.begin(), prepared.end(), name) == prepared.end();
  });
  if (!foreign) return {};
  return fail(ErrorCode::kInvalidArgument,
              fmt::format("{} holds files and no meta.properties; give log.dirs an empty "
                          "directory, or put meta.properties back",
                          path));
}

Status LogDirectory::format(FileSystem& files, const std::string& path,
                            const DirectoryIdentity& identity,
                            const std::vector<std::string>& prepared) {
  RETURN_IF_ERROR(ensure_directory(files, path));
  RETURN_IF_ERROR(check_unformatted(files, path, prepared));
  const std::string text =
      fmt::format("version=1\ncluster.id={}\nnode.id={}\ndirectory.id={}\n", identity.cluster_id,
                  identity.node_id.value(), identity.directory_id.to_string());
  RETURN_IF_ERROR(replace_whole_file(files, path + kMaterialisedFile, as_bytes("-1")));
  return replace_whole_file(files, path + kMetaFile, as_bytes(text));
}

Result<std::unique_ptr<DirectoryLock>> LogDirectory::lock(FileSystem& files,
                                                          const std::string& path) {
  auto lock = files.lock(path + kLockFile);
  if (!lock && lock.error().code == ErrorCode::kLocked) {
    return fail(
        ErrorCode::kLocked,
        path + " is in use by another process; stop it, or give this node its own log.dirs");
  }
  return lock;
}

Result<std::optional<DirectoryIdentity>> LogDirectory::identity_of(FileSystem& files,
                                                                   const std::string& path) {
  ASSIGN_OR_RETURN(const auto bytes, read_whole_file(files, path + kMetaFile));
  if (!bytes) return std::optional<DirectoryIdentity>();
  ASSIGN_OR_RETURN(DirectoryIdentity identity, parse_identity(as_text(*bytes), path));
  return std::optional(std::move(identity));
}

Result<std::unique_ptr<LogDirectory>> LogDirectory::open(FileSystem& files, const std::string& path,
                                                         const std::string& cluster_id,
                                                         NodeId node_id, const RunAll& run_all) {
  std::unique_ptr<LogDirectory> directory(new LogDirectory(files, path));
  ASSIGN_OR_RETURN(const auto identity, identity_of(files, path));
  if (!identity) return fail(ErrorCode::kNotFound, path + " is not formatted");
  if (identity->cluster_id != cluster_id || identity->node_id != node_id) {
    return fail(ErrorCode::kInvalidArgument,
                fmt::format("{} belongs to node {} of cluster {}, and this is node {} of cluster "
                            "{}; correct log.dirs or node.id",
                            path, identity->node_id.value(), identity->cluster_id, node_id.value(),
                            cluster_id));
  }
  ASSIGN_OR_RETURN(directory->lock_, lock(files, path));
  directory->identity_ = *identity;
  RETURN_IF_ERROR(directory->read_materialised_offset());
  RETURN_IF_ERROR(directory->list_partitions());
  ASSIGN_OR_RETURN(directory->was_clean_, files.exists(path + kCleanFile));
  RETURN_IF_ERROR(directory->read_checkpoints());
  RETURN_IF_ERROR(directory->read_high_watermarks());
  // An operator may have removed a checkpoint file, whose offsets the journal also has.
  const auto marker = read_whole_file(files, path + kCleanFile).value_or(std::nullopt);
  directory->was_journaled_ = marker && as_text(*marker) == kJournaledText;
  directory->was_checkpointed_ = marker && as_text(*marker) == kCheckpointedText &&
                                 files.exists(path + kRecoveryPointFile).value_or(false) &&
                                 files.exists(path + kLogStartFile).value_or(false);
  if (!directory->was_checkpointed_) RETURN_IF_ERROR(directory->redo_journal(run_all));
  return directory;
}

Status LogDirectory::read_materialised_offset() {
  ASSIGN_OR_RETURN(const auto bytes, read_whole_file(files_, path_ + kMaterialisedFile));
  const std::string text(bytes ? as_text(*bytes) : "");
  if (bytes && absl::SimpleAtoi(text, &materialised_offset_)) return {};
  return fail(
      ErrorCode::kCorrupt,
      fmt::format("{}{} {}, so that a lost partition would be taken for a new one; put it "
                  "back from a backup",
                  path_, kMaterialisedFile, bytes ? "does not hold a number" : "is missing"));
}

Status LogDirectory::list_partitions() {
  ASSIGN_OR_RETURN(const auto names, files_.list(path_));
  for (const std::string& name : names) {
    const auto parsed = parse_partition_directory(name);
    if (!parsed || name == kMetadataDirectory) continue;
    const std::string path = path_ + "/" + name;
    ASSIGN_OR_RETURN(const auto bytes, read_whole_file(files_, path + kPartitionFile));
    // Made by a crash between the directory and its file, or not ours: materialise() decides.
    if (!bytes) continue;
    const auto topic = parse_partition_metadata(as_text(*bytes));
    if (!topic) {
      unreadable_.push_back(path + kPartitionFile);
      continue;
    }
    const TopicPartitionId id{*topic, parsed->partition};
    directories_[id] = path;
    found_.push_back({id, parsed->topic, path, std::nullopt, std::nullopt, std::nullopt});
  }
  return {};
}

Status LogDirectory::read_checkpoints() {
  ASSIGN_OR_RETURN(const auto ends, read_offsets(kRecoveryPointFile));
  ASSIGN_OR_RETURN(const auto starts, read_offsets(kLogStartFile));
  for (FoundPartition& partition : found_) {
    if (const auto end = ends.find(partition.id); end != ends.end())
      partition.recovery_point = partition.recorded_end = end->second;
    if (const auto start = starts.find(partition.id); start != starts.end())
      partition.log_start = start->second;
  }
  return {};
}

Result<PartitionOffsets> LogDirectory::read_offsets(const std::string& name) const {
  ASSIGN_OR_RETURN(const auto bytes, read_whole_file(files_, path_ + name));
  if (!bytes) return PartitionOffsets();
  const std::string_view text = as_text(*bytes);
  const auto unreadable = [&](const Error& why) {
    return fail(ErrorCode::kCorrupt,
                fmt::format("{}{}: {}; put it back from a backup, or remove it to have every log "
                            "read in full and truncated at the first batch that fails its checks",
                            path_, name, why.message));
  };
  if (has_named_offsets(text)) {
    const auto named = parse_named_offsets(text);
    if (!named) return unreadable(named.error());
    return own_offsets(name, *named);
  }
  auto offsets = parse_partition_offsets(text);
  if (!offsets) return unreadable(offsets.error());
  return offsets;
}

/// After a crash a file of version 0 may still name a deleted topic whose name a later one has
/// taken. The partitions of the later one are younger than the file, and the journal has all of
/// them.
Result<PartitionOffsets> LogDirectory::own_offsets(const std::string& name,
                                                   const std::vector<NamedOffset>& named) const {
  std::map<std::pair<std::string_view, PartitionIndex>, Offset> by_name;
  for (const NamedOffset& each : named) by_name[{each.topic, each.partition}] = each.offset;
  PartitionOffsets offsets;
  ASSIGN_OR_RETURN(const auto written_at, modified_at(path_ + name));
  for (const FoundPartition& partition : found_) {
    const auto own = by_name.find({partition.topic, partition.id.partition});
    if (own == by_name.end()) continue;
    ASSIGN_OR_RETURN(const auto made_at, modified_at(partition.path + kPartitionFile));
    const bool is_younger = written_at && made_at && *made_at >= *written_at;
    if (was_clean_ || !is_younger) offsets[partition.id] = own->second;
  }
  return offsets;
}

Result<std::optional<TimestampMs>> LogDirectory::modified_at(const std::string& path) const {
  ASSIGN_OR_RETURN(const auto file, files_.open(path, OpenMode::kRead));
  return file->modified_at();
}

/// Nothing depends on them but how much a replica may serve before it has heard from the others.
Status LogDirectory::read_high_watermarks() {
  ASSIGN_OR_RETURN(const auto bytes, read_whole_file(files_, path_ + kHighWatermarkFile));
  if (!bytes) return {};
  const auto noted = parse_partition_offsets(as_text(*bytes), kHighWatermarkVersion);
  if (!noted) {
    high_watermark_fault_ =
        fmt::format("{}{}: {}", path_, kHighWatermarkFile, noted.error().message);
    return {};
  }
  for (FoundPartition& partition : found_) {
    if (const auto own = noted->find(partition.id); own != noted->end())
      partition.high_watermark = own->second;
  }
  return {};
}

Status LogDirectory::redo_journal(const RunAll& run_all) {
  ASSIGN_OR_RETURN(const JournalContents journal, read_journal(files_, path_));
  journal_damage_ = journal.damage;
  for (const char* name : kJournalFiles) {
    ASSIGN_OR_RETURN(const bool there, files_.exists(path_ + name));
    if (!there && !found_.empty()) journal_damage_ = path_ + name + " is missing";
  }
  ASSIGN_OR_RETURN(const auto logs,
                   storage::redo_journal(files_, journal.records, directories_, run_all));
  for (FoundPartition& partition : found_) {
    const auto redone = logs.find(partition.id);
    if (redone == logs.end()) continue;
    const RedoneLog& log = redone->second;
    if (log.restarted) partition.recovery_point = partition.recorded_end = partition.log_start = {};
    if (log.was_removed) partition.high_watermark.reset();
    if (log.recorded_end) {
      partition.recorded_end =
          std::max(partition.recorded_end.value_or(*log.recorded_end), *log.recorded_end);
    }
    partition.compaction = log.compaction;
    if (log.log_start)
      partition.log_start = std::max(partition.log_start.value_or(*log.log_start), *log.log_start);
  }
  return {};
}

Status LogDirectory::forget_clean_end() {
  ASSIGN_OR_RETURN(const bool marked, files_.exists(path_ + kCleanFile));
  if (!marked) return {};
  RETURN_IF_ERROR(files_.remove_file(path_ + kCleanFile));
  return files_.sync_directory(path_);
}

Status LogDirectory::mark_clean(CleanShutdown kind) {
  std::string_view text = "clean\n";
  if (kind == CleanShutdown::kCheckpointed) text = kCheckpointedText;
  if (kind == CleanShutdown::kJournaled) text = kJournaledText;
  return replace_whole_file(files_, path_ + kCleanFile, as_bytes(text));
}

Result<Materialised> LogDirectory::materialise(const std::vector<AssignedPartition>& assigned,
                                               std::int64_t upto) {
  Materialised result;
  std::map<TopicPartitionId, std::string> strays = directories_;
  for (const AssignedPartition& partition : assigned) {
    if (strays.erase(partition.id) > 0) continue;
    if (partition.created_at <= materialised_offset_) {
      result.lost.push_back(partition);
      continue;
    }
    result.created.push_back(partition);
  }
  for (const auto& [id, path] : strays) {
    // The topic's id tells it from another of the same name that strayed before.
    ASSIGN_OR_RETURN(const auto aside,
                     set_aside(files_, path, "." + id.topic_id.to_string(), kStraySuffix));
    result.strays.push_back(aside);
    directories_.erase(id);
    std::erase_if(found_,
                  [&id = id](const FoundPartition& partition) { return partition.id == id; });
  }
  RETURN_IF_ERROR(create_partitions(result.created));
  RETURN_IF_ERROR(note_upto(upto));
  return result;
}

Status LogDirectory::create_partitions(const std::vector<AssignedPartition>& partitions,
                                       const RunAll& run_all) {
  // All are written before the first is synced: the file system then commits them together.
  Steps syncs;
  for (const AssignedPartition& partition : partitions) {
    const std::string path = path_ + "/" + partition.directory_name();
    RETURN_IF_ERROR(make_directory(files_, path, partition.id.topic_id));
    ASSIGN_OR_RETURN(auto file, files_.open(path + kPartitionFile, OpenMode::kCreateReadWrite));
    const std::string text = format_partition_metadata(partition.id.topic_id);
    const std::array<ByteView, 1> pieces{as_bytes(text)};
    RETURN_IF_ERROR(file->truncate(0));
    RETURN_IF_ERROR(file->write_at(0, pieces));
    syncs.add([this, file = std::move(file), path]() -> Status {
      RETURN_IF_ERROR(file->sync());
      return files_.sync_directory(path);
    });
    directories_[partition.id] = path;
  }
  RETURN_IF_ERROR(syncs.run(run_all));
  return partitions.empty() ? Status() : files_.sync_directory(path_);
}

Status LogDirectory::note_upto(std::int64_t upto) {
  if (upto <= materialised_offset_) return {};
  RETURN_IF_ERROR(
      replace_whole_file(files_, path_ + kMaterialisedFile, as_bytes(std::to_string(upto))));
  materialised_offset_ = upto;
  return {};
}

Status LogDirectory::delete_partitions(const std::vector<TopicPartitionId>& ids) {
  Status status;
  bool has_renamed = false;
  for (const TopicPartitionId& id : ids) {
    const auto found = directories_.find(id);
    if (found == directories_.end()) continue;
    const auto renamed =
        set_aside(files_, found->second, "." + id.topic_id.to_string(), kDeleteSuffix);
    if (!renamed) {
      status = fail(renamed.error());
      continue;
    }
    directories_.erase(found);
    has_renamed = true;
  }
  if (!has_renamed) return status;
  // A partition may come back, with an empty log.
  std::erase_if(found_,
                [&](const FoundPartition& each) { return !directories_.contains(each.id); });
  RETURN_IF_ERROR(files_.sync_directory(path_));
  return status;
}

Status LogDirectory::remove_deleted() {
  ASSIGN_OR_RETURN(const auto names, files_.list(path_));
  for (const std::string& name : names) {
    if (name.ends_with(kDeleteSuffix))
      RETURN_IF_ERROR(remove_directory_with_files(files_, path_ + "/" + name));
  }
  return {};
}

Result<Journal> LogDirectory::create_journal(std::uint64_t bytes,
                                             const std::vector<OpenLog>& logs) {
  RETURN_IF_ERROR(forget_clean_end());
  PartitionOffsets ends;
  PartitionOffsets starts;
  PartitionOffsets high_watermarks;
  for (const OpenLog& log : logs) {
    if (log.high_watermark > Offset(0)) high_watermarks[log.id] = log.high_watermark;
    ends[log.id] = log.durable_end;
    if (log.log_start > Offset(0)) starts[log.id] = log.log_start;
  }
  RETURN_IF_ERROR(replace_whole_file(files_, path_ + kRecoveryPointFile,
                                     as_bytes(format_partition_offsets(ends))));
  RETURN_IF_ERROR(replace_whole_file(files_, path_ + kLogStartFile,
                                     as_bytes(format_partition_offsets(starts))));
  const auto committed = format_partition_offsets(high_watermarks, kHighWatermarkVersion);
  RETURN_IF_ERROR(replace_whole_file(files_, path_ + kHighWatermarkFile, as_bytes(committed)));
  return Journal::create(files_, path_, bytes);
}

}  // namespace millrace::storage
