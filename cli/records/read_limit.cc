#include "cli/records/read_limit.h"

#include <fmt/format.h>

#include "cli/text/duration.h"
#include "cli/text/offset_spec.h"

namespace millrace::cli {

Answer<ReadLimit> parse_read_limit(std::string_view text, TimestampMs now) {
  // parse_moment() lacks these two: in `topic delete-records`, + for - would delete all records.
  if (text == "@now") return ReadLimit{.time = now};
  if (text.starts_with("@+")) {
    CLI_LET(ahead, parse_duration(text.substr(2), "--until"));
    return ReadLimit{.time = now + ahead.count()};
  }
  const auto spec = parse_offset_spec(text, now, "--until");
  if (text.starts_with('@')) {
    if (!spec) return problem(spec.error());
    return ReadLimit{.time = TimestampMs(spec->value)};
  }
  if (spec && spec->kind == OffsetSpec::Kind::kAt) return ReadLimit{.offset = Offset(spec->value)};
  return problem(usage_problem("--until", fmt::format("--until {}: not an offset or a time", text),
                               "write an offset, or a time such as @2026-11-20T12:00, @-15m, "
                               "@now or @+30s; --exit-at-end reads to the end"));
}

}  // namespace millrace::cli
