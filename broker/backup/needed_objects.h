#pragma once

#include <map>

#include "broker/backup/tier_walk.h"
#include "storage/tier/object_set.h"

namespace millrace::broker {

/// The most objects in the folder of one partition, and the most shared objects and offset lists,
/// that a job compares with a listing.
inline constexpr std::size_t kObjectsPerFolderMax = 8 << 20;
inline constexpr std::size_t kCommonObjectsMax = 1 << 18;

/// The objects that some tiers need, for a comparison with listings of the bucket. Owned by a job.
///
/// A survey finds which tiers have objects in which folder. The folders are then divided into
/// *ranges* whose names fit into memory, and the names of one range at a time are read again.
/// Objects that belong to no single partition are *common*, and are known throughout.
class NeededObjects {
 public:
  struct Options {
    /// Objects for which it is false are ignored.
    std::function<bool(const std::string&)> is_wanted;
    /// A part is missing or corrupt, so the objects that it lists are unknown.
    std::function<void(const TopicId&, const Error&)> on_error;
    bool skips_repeats = false;  // see TierWalk
  };
  using OnObject = std::function<void(const TopicId&, const storage::TierEntry&)>;

  /// `io` outlives this object.
  NeededObjects(JobIo& io, Options options) : io_(io), options_(std::move(options)) {}

  // Before the survey:
  void add_tier(const TopicPartitionId& id, const controller::TierState& tier);
  void add_common(const std::string& name, std::uint32_t bytes_min = 0);

  /// Visits every object. Afterwards no range is loaded.
  void survey(bool reads_records, const OnObject& on_object, const JobIo::Done& done);
  [[nodiscard]] bool has_next_range() const { return range_end_ != folders_.end(); }
  /// Requires: has_next_range().
  void load_next_range(const JobIo::Done& done);
  [[nodiscard]] std::vector<std::string> folders_of_range() const;
  [[nodiscard]] std::set<std::string> common_folders() const;
  /// Whether the name sorts behind the loaded range, or before it.
  [[nodiscard]] bool is_in_later_range(const std::string& name) const;
  [[nodiscard]] bool is_in_earlier_range(const std::string& name) const;

  /// Notes that the bucket has the object. Returns whether it is common, or in the loaded range.
  bool on_listed(const storage::ListedObject& object);
  /// The objects that on_listed() has not shown to be readable.
  [[nodiscard]] std::size_t count_unreadable_in_range() const {
    return objects_->count_unreadable();
  }
  [[nodiscard]] std::size_t count_unreadable_common() const;
  /// Calls `on_error` for those of the loaded range, or for the common ones.
  void report_unreadable(bool are_common, const JobIo::Done& done);

 private:
  struct Folder {
    std::size_t objects = 0;
    std::set<std::size_t> roots;
  };
  using Folders = std::map<std::string, Folder, std::less<>>;

  void on_surveyed(std::size_t root, const storage::TierEntry& entry);
  void add_to_range(const storage::TierEntry& entry);
  void clear_range();
  [[nodiscard]] bool is_in_range(const std::string& name) const;
  [[nodiscard]] std::vector<std::size_t> all_roots() const;
  [[nodiscard]] std::vector<std::size_t> roots_of_range() const;
  void walk(std::vector<std::size_t> roots,
            std::function<void(std::size_t, const storage::TierEntry&)> on_object, JobIo::Done done,
            bool reads_records = false);

  JobIo& io_;
  const Options options_;
  const TierMemory& memory_ = *io_.context().shard.config.tier;
  std::vector<TierWalk::Root> roots_;
  TierWalk walk_{io_, roots_};
  std::map<std::string, storage::NeededObject> common_;
  Folders folders_;
  Folders::const_iterator range_begin_ = folders_.end();
  Folders::const_iterator range_end_ = folders_.end();
  bool has_all_names_ = true;  // so one range is enough, and is loaded by the survey
  std::shared_ptr<storage::ObjectSet> objects_ = std::make_shared<storage::ObjectSet>();
  MemoryCharge charge_{memory_.uploads, 0};
};

}  // namespace millrace::broker
