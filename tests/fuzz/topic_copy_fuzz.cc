// Fuzzes what `millrace topic copy` reads from a cluster: the metadata of its committed offsets,
// which survives a round trip, and the headers of dead letters, which name a valid partition.

#include <absl/strings/str_split.h>

#include <array>
#include <cstdint>

#include "base/check.h"
#include "cli/copy/copy_progress.h"
#include "cli/copy/dead_letter.h"

using namespace millrace;
using namespace millrace::cli;

namespace {

constexpr auto kMembers = std::to_array<std::string_view>(
    {R"("partitions":)", R"("until":)", R"("since":)", R"("identity":)", R"("behind":)", R"("a":)",
     "1", "-1", "0.5", "18446744073709551615", "null", R"("x")", ",", "{", "}", "[", "]"});

void check_progress(const std::string& metadata) {
  const auto progress = CopyProgress::parse(7, metadata);
  if (!progress) return;
  CHECK(progress->plan.partition_count >= 0 && progress->first_pending() <= 7);
  CHECK(progress->first_pending() >= 0);
  const auto again = CopyProgress::parse(7, progress->metadata());
  CHECK(again && again->metadata() == progress->metadata());
}

/// The input has the values of the headers, with commas between.
void check_letter(const std::string& prefix, const std::string& input) {
  constexpr std::array kFields{"topic", "partition", "offset", "group"};
  Record letter;
  for (const auto value : absl::StrSplit(input, ','))
    letter.headers.emplace_back(prefix + kFields[letter.headers.size() % kFields.size()], value);
  if (const auto origin = origin_of(letter))
    CHECK(!origin->topic.empty() && origin->partition.value() >= 0);
  remove_letter_headers(letter);
  CHECK(letter.headers.empty());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string input(data, data + size);
  check_progress(input);
  std::string members;
  for (std::size_t i = 0; i < size; ++i) members += kMembers[data[i] % kMembers.size()];
  check_progress(R"({"millrace_copy":1,"partitions":1,)" + members + "}");
  check_progress(R"({"millrace_copy":1,"partitions":1,"behind":{"a":)" + members + "}}");
  for (const char* prefix : {"__dlq.errors.", "kafka_dlt-original-"}) check_letter(prefix, input);
  return 0;
}
