#include "storage/tier/object_names.h"

#include <absl/strings/numbers.h>
#include <fmt/format.h>

namespace millrace::storage {

std::string store_object_name(const Uuid& store) {
  return store.to_string() + "/store";
}

std::string partition_prefix(const Uuid& store, const TopicPartitionId& id) {
  return fmt::format("{}/{}/{}/", store.to_string(), id.topic_id.to_string(), id.partition.value());
}

std::string new_object_name(const std::string& prefix, TierPart kind, Offset offset,
                            Random& random) {
  const char* suffix = "data";
  if (kind == TierPart::kManifest) suffix = "manifest";
  if (kind == TierPart::kPage) suffix = "page";
  return fmt::format("{}{}-{:016x}.{}", prefix, offset.value(), random.next(), suffix);
}

std::optional<Offset> end_of_manifest(std::string_view name) {
  name = name.substr(name.rfind('/') + 1);
  std::int64_t end = 0;
  if (!name.ends_with(".manifest") ||
      !absl::SimpleAtoi(std::string(name.substr(0, name.find('-'))), &end))
    return std::nullopt;
  return Offset(end);
}

}  // namespace millrace::storage
