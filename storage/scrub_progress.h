#pragma once

#include <string>
#include <string_view>

#include "base/ids.h"

namespace millrace::storage {

/// In a partition's directory. Layout: docs/formats/segment.md.
inline constexpr const char* kScrubFile = "scrub";

/// When a log was last scrubbed in full, and how far the current pass is.
struct ScrubProgress {
  TimestampMs completed = kNoTimestamp;  // the start of the last pass that found no corruption
  TimestampMs begun = kNoTimestamp;      // the start of the current pass
  Offset next{0};                        // where the current pass continues

  friend bool operator==(const ScrubProgress&, const ScrubProgress&) = default;
};

std::string format_scrub_progress(const ScrubProgress& progress);
/// A text that cannot be read counts as a log that was never scrubbed.
ScrubProgress parse_scrub_progress(std::string_view text);

}  // namespace millrace::storage
