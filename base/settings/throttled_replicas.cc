#include "base/settings/throttled_replicas.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_split.h>

namespace millrace {

std::optional<ThrottledReplicas> parse_throttled_replicas(std::string_view text) {
  if (text == "*") return ThrottledReplicas{.has_all = true};
  ThrottledReplicas parsed;
  for (const absl::string_view item :
       absl::StrSplit(absl::string_view(text.data(), text.size()), ',', absl::SkipWhitespace())) {
    const std::pair<absl::string_view, absl::string_view> numbers =
        absl::StrSplit(item, absl::MaxSplits(':', 1));
    std::int32_t partition = 0;
    std::int32_t node = 0;
    if (!absl::SimpleAtoi(numbers.first, &partition) || !absl::SimpleAtoi(numbers.second, &node) ||
        partition < 0 || node < 0)
      return std::nullopt;
    parsed.replicas.emplace(PartitionIndex(partition), NodeId(node));
  }
  return parsed;
}

}  // namespace millrace
