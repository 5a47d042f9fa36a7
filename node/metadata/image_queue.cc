#include "node/metadata/image_queue.h"

#include <algorithm>
#include <set>

#include "base/check.h"
#include "controller/metadata/snapshot.h"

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
std::set<TopicId> replaced_topics(const MetadataImage& before, const MetadataImage& after) {
  std::set<TopicId> ids;
  for (const auto* topic : before.topics()) {
    if (is_another(before, after, topic->name)) ids.insert(topic->id);
  }
  return ids;
}

/// The topic that a record of a snapshot is about; none for the others.
const TopicId* topic_of(const controller::MetadataRecord& record) {
  if (const auto* topic = std::get_if<controller::TopicRecord>(&record)) return &topic->id;
  if (const auto* partition = std::get_if<controller::PartitionRecord>(&record))
    return &partition->id.topic_id;
  const auto* config = std::get_if<controller::ConfigRecord>(&record);
  return config != nullptr && config->topic ? &*config->topic : nullptr;
}

/// The same image without some topics, as of the same offset.
ImagePtr without(const MetadataImage& image, const std::set<TopicId>& ids) {
  auto entries = controller::records_of(image);
  for (auto& records : entries) {
    std::erase_if(records, [&](const controller::MetadataRecord& record) {
      const auto* topic = topic_of(record);
      return topic != nullptr && ids.contains(*topic);
    });
  }
  auto loaded = controller::load_image(image.end_offset(), entries);
  CHECK_MSG(loaded.has_value(), loaded.error().message);
  return *loaded;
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
  const auto& before = images_.empty() ? sent_ : images_.back();
  if (const auto ids = replaced_topics(*before, *image); !ids.empty())
    images_.push_back(without(*before, ids));
  images_.push_back(std::move(image));
}

ImagePtr ImageQueue::pop() {
  sent_ = std::move(images_.front());
  images_.pop_front();
  return sent_;
}

}  // namespace millrace::node
