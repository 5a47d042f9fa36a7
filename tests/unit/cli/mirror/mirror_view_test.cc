#include "cli/mirror/mirror_view.h"

#include <cstdint>
#include <vector>

#include "tests/support/catch.h"

namespace millrace::cli {
namespace {

/// A promoted topic whose partitions are copied up to offset 7, and have these lags.
MirroredTopicView topic_with_lags(const std::vector<std::int64_t>& lags) {
  MirroredTopicView topic;
  topic.partition_count = static_cast<std::int32_t>(lags.size());
  for (const std::int64_t lag : lags) {
    const PartitionIndex index(static_cast<std::int32_t>(topic.partitions.size()));
    auto& partition = topic.partitions.emplace_back();
    partition.partition_index = index;
    partition.copied_end = Offset(7);
    partition.lag = lag;
  }
  return topic;
}

TEST_CASE("mirror view: a promoted topic names the partitions that lack records") {
  REQUIRE(describe_uncopied_records(topic_with_lags({0, 0})).empty());
  REQUIRE(describe_uncopied_records(topic_with_lags({0, -1})) ==
          "whether the source has further records is unknown");
  MirroredTopicView without_leader = topic_with_lags({0, 0});
  without_leader.partitions.pop_back();
  REQUIRE(describe_uncopied_records(without_leader).ends_with("is unknown"));
  REQUIRE(describe_uncopied_records(topic_with_lags({-1, 3})) ==
          "the source has records that were never copied: partition 1 from offset 7");
  REQUIRE(describe_uncopied_records(topic_with_lags(std::vector<std::int64_t>(12, 1)))
              .ends_with("partition 9 from offset 7, and 2 more partitions"));
}

}  // namespace
}  // namespace millrace::cli
