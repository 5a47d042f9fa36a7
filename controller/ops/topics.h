#pragma once

#include <utility>

#include "base/check.h"
#include "controller/ops/ops.h"

/// The parts of the topic commands that mirrors and restores use too.
namespace millrace::controller {

/// Returns the records that add the topic to `image`, and describes the new topic in `item`.
Result<MetadataTransaction> create_topic(const Context& context, const MetadataImage& image,
                                         const NewTopic& topic, ItemResult& item);
/// Returns the records that add partitions to a topic of `image`.
Result<MetadataTransaction> grow_topic(const Context& context, const MetadataImage& image,
                                       const MorePartitions& more);

/// Returns the records that remove a topic from `image`, and names that topic in `item`.
Result<MetadataTransaction> delete_topic(const Context& context, const MetadataImage& image,
                                         const TopicRef& ref, ItemResult& item);

/// Collects the changes of the items of one command: later ones see the earlier.
class TopicBatch {
 public:
  explicit TopicBatch(const MetadataImage& image) : work_(std::shared_ptr<const void>(), &image) {}

  [[nodiscard]] const MetadataImage& image() const { return *work_; }

  void add(ItemResult item, Result<MetadataTransaction> change) {
    if (change) {
      auto next = apply_records(*work_, *change);
      CHECK_MSG(next.has_value(), next.error().message);
      work_ = *next;
      for (auto& record : *change) plan_.records.push_back(std::move(record));
    } else {
      item.error = change.error();
    }
    plan_.result.items.push_back(std::move(item));
  }

  Plan finish(bool validate_only) {
    if (validate_only) plan_.records.clear();
    return std::move(plan_);
  }

 private:
  ImagePtr work_;
  Plan plan_;
};

}  // namespace millrace::controller
