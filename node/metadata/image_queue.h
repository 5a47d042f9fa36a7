#pragma once

#include <deque>
#include <string>
#include <vector>

#include "controller/metadata/image.h"

namespace millrace::node {

/// From so many waiting images on, the newest replaces the last although that skips a leader epoch.
inline constexpr std::size_t kEpochImagesMax = 8;

/// What the queue needs to know of a metadata entry.
struct EntryChanges {
  std::vector<std::string> created_topics;
  std::vector<TopicPartitionId> partitions;  // whose state it sets
};

EntryChanges changes_of(const controller::MetadataTransaction& records);

/// Committed images on their way to the shards. While one is under way the newest takes the place
/// of those before it, but for two cases:
///  - Where a topic has the name of one that was deleted, an image without both comes in between,
///    or the directory of the first would never be let go.
///  - No leader epoch of a partition is skipped, up to kEpochImagesMax. The old and the new leader
///    can hand over records only while both are in the same epoch.
///
/// Owned by the metadata host; lives on its loop.
class ImageQueue {
 public:
  /// Everything that is pushed follows `first`.
  explicit ImageQueue(controller::ImagePtr first) : sent_(std::move(first)) {}

  /// The next image, and the changes of the entry that made it.
  void push(controller::ImagePtr image, const EntryChanges& changes);
  /// An image that may skip the deletion of a topic: that of a snapshot, or of a restore.
  void push_after_gap(controller::ImagePtr image);

  [[nodiscard]] bool empty() const { return images_.empty(); }
  [[nodiscard]] std::size_t size() const { return images_.size(); }
  /// Requires: !empty().
  controller::ImagePtr pop();

 private:
  [[nodiscard]] const controller::MetadataImage& last() const {
    return images_.empty() ? *sent_ : *images_.back();
  }
  [[nodiscard]] bool may_replace_last(const controller::MetadataImage& image,
                                      const EntryChanges& changes) const;
  std::deque<controller::ImagePtr> images_;
  controller::ImagePtr sent_;  // popped last
};

}  // namespace millrace::node
