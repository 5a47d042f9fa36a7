#include "controller/metadata/replication.h"

#include <fmt/format.h>

#include <algorithm>

#include "controller/metadata/codec.h"

namespace millrace::controller {
namespace {

constexpr std::int64_t kDefaultFactor = 3;
constexpr const char* kFactor = "default.replication.factor";
constexpr const char* kMinIsr = "min.insync.replicas";

}  // namespace

std::optional<std::string> why_one_replica(const MetadataImage& image) {
  if (image.version_level() >= kReplicationVersion) return std::nullopt;
  return fmt::format(
      "several replicas need {0} {1}, the cluster is at {2}; when all nodes run this release, "
      "raise it: millrace feature raise {0}={1}",
      kVersionFeature, kReplicationVersion, image.version_level());
}

std::int64_t default_replication_factor(const Settings& settings, const MetadataImage& image) {
  if (settings.is_set(kFactor) || why_one_replica(image)) return settings.get_long(kFactor);
  const auto nodes = static_cast<std::int64_t>(image.brokers().size());
  return std::clamp<std::int64_t>(nodes, 1, kDefaultFactor);
}

Status check_default_factor_is_final(const Settings& settings, const MetadataImage& image,
                                     std::span<const NodeId> voters) {
  const auto factor = default_replication_factor(settings, image);
  if (settings.is_set(kFactor) || why_one_replica(image) || factor >= kDefaultFactor) return {};
  for (const NodeId voter : voters) {
    if (image.broker(voter) != nullptr) continue;
    return fail(
        ErrorCode::kInvalidReplicationFactor,
        fmt::format("node {} is a voter and has not registered yet, so the topic would keep a "
                    "replication factor of {}; start that node, or ask for this factor explicitly",
                    voter.value(), factor));
  }
  return {};
}

std::optional<std::int64_t> effective_default(const Settings& settings, const MetadataImage& image,
                                              std::string_view name) {
  if ((name != kFactor && name != kMinIsr) || settings.is_set(name)) return std::nullopt;
  const auto factor = default_replication_factor(settings, image);
  return name == kFactor ? factor : min_isr_of(settings, {}, static_cast<std::size_t>(factor));
}

std::int32_t min_isr_of(const Settings& settings, const SettingMap& configs, std::size_t replicas) {
  const auto most = static_cast<std::int64_t>(std::max<std::size_t>(replicas, 1));
  if (configs.find(kMinIsr) == configs.end() && !settings.is_set(kMinIsr)) return most >= 3 ? 2 : 1;
  return static_cast<std::int32_t>(std::min(settings.topic_long(configs, kMinIsr), most));
}

}  // namespace millrace::controller
