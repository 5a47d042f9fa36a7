#include "storage/scrub_progress.h"

#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include "storage/partition_metadata.h"

namespace millrace::storage {

std::string format_scrub_progress(const ScrubProgress& progress) {
  return fmt::format("completed.ms={}\nbegun.ms={}\nnext.offset={}\n", progress.completed.value(),
                     progress.begun.value(), progress.next.value());
}

ScrubProgress parse_scrub_progress(std::string_view text) {
  bool is_whole = true;
  const auto number = [&](std::string_view key) {
    std::int64_t value = 0;
    is_whole =
        is_whole && absl::SimpleAtoi(property_of(text, key).value_or(""), &value) && value >= -1;
    return value;
  };
  const ScrubProgress progress{TimestampMs(number("completed.ms")), TimestampMs(number("begun.ms")),
                               Offset(number("next.offset"))};
  return is_whole ? progress : ScrubProgress();
}

}  // namespace millrace::storage
