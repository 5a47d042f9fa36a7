#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "broker/authorizer.h"
#include "broker/limits.h"
#include "controller/metadata/image.h"

namespace re2 {
class RE2;
}

namespace millrace::broker {

/// Returns the error message if a member cannot subscribe to the pattern, and otherwise nullopt.
std::optional<std::string> validate_pattern(const std::string& pattern);

/// The progress of matching one pattern against the topics of one image.
struct PatternSearch {
  std::shared_ptr<const re2::RE2> pattern;
  RequestContext member;  // topics that the member may not describe are omitted
  controller::ImagePtr image;
  std::vector<const controller::Topic*> topics;
  std::size_t next = 0;
  std::vector<std::string> matches;  // sorted
};

/// The cluster's topics as the consumer groups of one shard see them. Subscription patterns are
/// matched on the shard's event loop. The work per tick is limited to kPatternWorkPerTick, so that
/// a large number of topics does not block the loop. Owned by the GroupHost.
class TopicCatalog {
 public:
  /// `authorizer` outlives the catalog; null allows everything.
  explicit TopicCatalog(const Authorizer* authorizer) : authorizer_(authorizer) {}

  void on_image(controller::ImagePtr image, bool has_deleted_topics);
  void on_tick() { work_left_ = kPatternWorkPerTick; }

  /// Requires: on_image() was called.
  [[nodiscard]] const controller::MetadataImage& image() const { return *image_; }
  /// Whether the offsets of the topic may still be imported from a backup.
  [[nodiscard]] bool is_restoring(const std::string& name) const;
  /// Returns a counter that increases whenever the topics that a pattern matches may have changed.
  [[nodiscard]] std::uint64_t version() const { return version_; }

  [[nodiscard]] bool may_describe(const RequestContext& client, std::string_view topic) const;
  [[nodiscard]] bool has_work_left() const { return work_left_ > 0; }
  [[nodiscard]] PatternSearch begin_search(const std::string& pattern, RequestContext member);
  /// Continues the search within this tick's budget. Returns whether the search is complete.
  bool advance(PatternSearch& search);

 private:
  const Authorizer* const authorizer_;
  controller::ImagePtr image_;
  std::uint64_t version_ = 0;
  std::int64_t work_left_ = kPatternWorkPerTick;
};

}  // namespace millrace::broker
