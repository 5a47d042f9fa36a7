#include "cli/records/read_limit.h"

#include <fmt/format.h>

#include "cli/text/offset_spec.h"

namespace millrace::cli {

Answer<ReadLimit> parse_read_limit(std::string_view text, TimestampMs now) {
  const auto spec = parse_offset_spec(text, now, "--until");
  if (text.starts_with('@')) {
    if (!spec) return problem(spec.error());
    return ReadLimit{.time = TimestampMs(spec->value)};
  }
  if (spec && spec->kind == OffsetSpec::Kind::kAt) return ReadLimit{.offset = Offset(spec->value)};
  return problem(usage_problem("--until", fmt::format("--until {}: not an offset or a time", text),
                               "write an offset, or a time such as @2026-11-20T12:00 or @-15m; "
                               "--exit-at-end reads to the end"));
}

}  // namespace millrace::cli
