#pragma once

#include <map>
#include <optional>

#include "base/clock.h"
#include "controller/metadata/image.h"

namespace millrace::broker {

/// How long Metadata still lists a fenced broker for librdkafka: as long as that client keeps an
/// unused coordinator in its cache by default.
inline constexpr Duration kFencedListingTime = std::chrono::minutes(15);

/// The brokers that were fenced lately, as one shard has seen it
/// (docs/decisions/0049-clients-keep-their-connections.md). Owned by the MetadataView.
class RecentlyFenced {
 public:
  void on_image(const controller::MetadataImage& image, MonotonicTime now);
  /// Whether the broker is fenced, and may have served after `after` and within kFencedListingTime.
  [[nodiscard]] bool contains(NodeId broker, MonotonicTime after, MonotonicTime now) const;

 private:
  bool has_image_ = false;
  /// The brokers that clients may know, and since when each is fenced.
  std::map<NodeId, std::optional<MonotonicTime>> fenced_since_;
};

}  // namespace millrace::broker
