#include "node/metadata/image_queue.h"

#include <algorithm>

#include "controller/metadata/apply.h"

namespace millrace::node {
namespace {

using controller::ImagePtr;
using controller::MetadataImage;

bool is_another(const MetadataImage& before, const MetadataImage& after, const std::string& name) {
  const auto* old = before.topic(name);
  const auto* now = after.topic(name);
  return old != nullptr && now != nullptr && old->id != now->id;
}

/// Whether only `between` shows one of the partition's leader epochs.
bool has_own_epoch(const MetadataImage& before, const MetadataImage& between,
                   const MetadataImage& after, const TopicPartitionId& id) {
  const auto* first = before.partition(id);
  const auto* second = between.partition(id);
  const auto* third = after.partition(id);
  return first != nullptr && second != nullptr && third != nullptr &&
         first->leader_epoch < second->leader_epoch && second->leader_epoch < third->leader_epoch;
}

/// The topics of `before` whose names belong to others in `after`.
std::vector<TopicId> replaced_topics(const MetadataImage& before, const MetadataImage& after) {
  std::vector<TopicId> ids;
  for (const auto* topic : before.topics()) {
    if (is_another(before, after, topic->name)) ids.push_back(topic->id);
  }
  return ids;
}

}  // namespace

EntryChanges changes_of(const controller::MetadataTransaction& records) {
  EntryChanges changes;
  for (const auto& record : records) {
    if (const auto* topic = std::get_if<controller::TopicRecord>(&record))
      changes.created_topics.push_back(topic->name);
    if (const auto* partition = std::get_if<controller::PartitionRecord>(&record))
      changes.partitions.push_back(partition->id);
    if (const auto* leadership = std::get_if<controller::LeadershipRecord>(&record)) {
      for (const auto& change : leadership->changes)
        changes.partitions.push_back({leadership->topic, change.partition});
    }
  }
  return changes;
}

void ImageQueue::push(ImagePtr image, const EntryChanges& changes) {
  if (!images_.empty() && may_replace_last(*image, changes)) images_.pop_back();
  // A restore deletes a topic and creates its successor in one entry.
  const bool replaces_topic = std::ranges::any_of(
      changes.created_topics,
      [&](const std::string& name) { return is_another(last(), *image, name); });
  if (replaces_topic) return push_after_gap(std::move(image));
  images_.push_back(std::move(image));
}

bool ImageQueue::may_replace_last(const MetadataImage& image, const EntryChanges& changes) const {
  const auto& before = images_.size() > 1 ? *images_[images_.size() - 2] : *sent_;
  const auto is_made_again = [&](const std::string& name) {
    return is_another(before, image, name);
  };
  const auto would_skip_epoch = [&](const TopicPartitionId& id) {
    return has_own_epoch(before, *images_.back(), image, id);
  };
  if (std::ranges::any_of(changes.created_topics, is_made_again)) return false;
  return images_.size() >= kEpochImagesMax ||
         std::ranges::none_of(changes.partitions, would_skip_epoch);
}

void ImageQueue::push_after_gap(ImagePtr image) {
  if (const auto ids = replaced_topics(last(), *image); !ids.empty())
    images_.push_back(controller::without_topics(last(), ids));
  images_.push_back(std::move(image));
}

ImagePtr ImageQueue::pop() {
  sent_ = std::move(images_.front());
  images_.pop_front();
  return sent_;
}

}  // namespace millrace::node
