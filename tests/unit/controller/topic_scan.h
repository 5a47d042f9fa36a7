#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "controller/metadata/image.h"
#include "controller/metadata/records.h"
#include "tests/support/catch.h"

namespace millrace::controller {

/// A simple reference for MetadataImage::topics_created_from() and topics_changed_since(). It looks
/// up every topic that the log has ever named, because topics() itself uses one of the two.
class TopicScan {
 public:
  void note(const MetadataTransaction& records) {
    for (const MetadataRecord& record : records) {
      if (const auto* topic = std::get_if<TopicRecord>(&record)) {
        names_.insert(topic->name);
        ids_.insert(topic->id);
      }
    }
  }

  /// Tries every offset at which the answer can change.
  void check_created(const MetadataImage& image) const {
    std::vector<std::pair<const Topic*, Offset>> topics;
    std::set<Offset> offsets{Offset(0)};
    for (const std::string& name : names_) {
      const Topic* topic = image.topic(name);
      if (topic == nullptr) continue;
      Offset newest = topic->created_at;
      for (std::size_t i = 0; i < topic->partitions.size(); ++i)
        newest = std::max(newest, topic->partitions_created_at[i]);
      topics.emplace_back(topic, newest);
      offsets.insert({newest, newest + 1});
    }
    for (const Offset offset : offsets) {
      std::vector<const Topic*> expected;
      for (const auto& [topic, newest] : topics) {
        if (newest >= offset) expected.push_back(topic);
      }
      REQUIRE((image.topics_created_from(offset) == expected));
    }
  }

  void check_changed(const MetadataImage& before, const MetadataImage& after) const {
    using Changes = std::multiset<std::pair<const Topic*, const Topic*>>;
    Changes expected;
    for (const TopicId id : ids_) {
      if (before.topic(id) != after.topic(id)) expected.emplace(before.topic(id), after.topic(id));
    }
    Changes found;
    for (const TopicChange& change : after.topics_changed_since(before))
      found.emplace(change.before, change.after);
    REQUIRE((found == expected));
  }

 private:
  std::set<std::string> names_;
  std::set<TopicId> ids_;
};

}  // namespace millrace::controller
