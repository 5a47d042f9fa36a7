#include "broker/mirror/name_patterns.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>

#include "broker/limits.h"
#include "broker/mirror/mirror_limits.h"

namespace millrace::broker {

namespace {

std::shared_ptr<const RE2> compile_name_pattern(const std::string& pattern) {
  RE2::Options options(RE2::Quiet);
  options.set_encoding(RE2::Options::EncodingLatin1);  // a group id need not be valid UTF-8
  options.set_max_mem(kPatternMemoryMax);
  return std::make_shared<const RE2>(pattern, options);
}

Status check_name_pattern(const std::string& pattern) {
  if (pattern.size() > kPatternBytesMax) {
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("a pattern has {} bytes, more than {}; give several shorter ones",
                            pattern.size(), kPatternBytesMax));
  }
  const auto compiled = compile_name_pattern(pattern);
  if (compiled->ok()) return {};
  return fail(ErrorCode::kInvalidRequest,
              fmt::format("'{}' is not a regular expression in RE2 syntax: {}; all names are '.*'",
                          pattern, compiled->error()));
}

}  // namespace

NamePatterns::NamePatterns(const std::vector<std::string>& patterns) {
  for (const std::string& pattern : patterns) compiled_.push_back(compile_name_pattern(pattern));
}

bool NamePatterns::matches(const std::string& name) const {
  return std::ranges::any_of(compiled_,
                             [&](const auto& pattern) { return RE2::FullMatch(name, *pattern); });
}

Status check_patterns(const controller::MirrorSpec& spec) {
  for (const auto* patterns : {&spec.topics, &spec.excluded_topics, &spec.groups}) {
    if (patterns->size() > kMirrorPatternsMax) {
      return fail(
          ErrorCode::kInvalidRequest,
          fmt::format("a list has {} patterns, more than {}; one pattern can match many names",
                      patterns->size(), kMirrorPatternsMax));
    }
    for (const std::string& pattern : *patterns) RETURN_IF_ERROR(check_name_pattern(pattern));
  }
  return {};
}

}  // namespace millrace::broker
