#include "node/metrics/group_metrics.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("groups are reported under kafka_exporter's names, and an unknown lag is not 0") {
  NodeSample sample;
  sample.shards.resize(2);
  broker::PartitionStats partition;
  partition.topic = "orders";
  partition.high_watermark = Offset(100);
  partition.is_in_sync = true;
  sample.shards[1].partitions.push_back(partition);
  partition.id.partition = PartitionIndex(1);
  sample.shards[1].partitions.push_back(partition);
  broker::GroupStats group;
  group.id = "billing";
  group.offsets = {{"orders", PartitionIndex(0), Offset(90), std::chrono::minutes(1)},
                   {"orders", PartitionIndex(1), Offset(100), std::chrono::minutes(2)},
                   {"far", PartitionIndex(0), Offset(5), std::chrono::minutes(1)}};
  sample.shards[0].groups.push_back(group);
  const auto page = render_group_metrics(sample);
  INFO(page);
  const auto has = [&](const std::string& line) {
    return page.find("\n" + line + "\n") != std::string::npos;
  };
  REQUIRE(has("kafka_consumergroup_members{consumergroup=\"billing\"} 0"));
  REQUIRE(has(
      "kafka_consumergroup_lag{consumergroup=\"billing\",topic=\"orders\",partition=\"0\"} 10"));
  REQUIRE(has("kafka_consumergroup_lag_sum{consumergroup=\"billing\",topic=\"orders\"} 10"));
  REQUIRE(has("kafka_consumergroup_current_offset_sum{consumergroup=\"billing\",topic=\"far\"} 5"));
  REQUIRE(page.find("kafka_consumergroup_lag{consumergroup=\"billing\",topic=\"far\"") ==
          std::string::npos);
  REQUIRE(has("millrace_group_time_to_expiry_seconds{consumergroup=\"billing\"} 120"));
}

}  // namespace millrace::node
