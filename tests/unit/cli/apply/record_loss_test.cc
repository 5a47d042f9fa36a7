#include "cli/apply/record_loss.h"

#include <algorithm>

#include "tests/unit/cli/apply/specs.h"

namespace millrace::cli::test {

namespace {
bool loses_records(const LiveCluster& live, const std::string& config) {
  const ApplyPlan plan = plan_apply(spec_from(topic_with_config(config)), live, {});
  return std::ranges::any_of(plan.topics.at(0).configs,
                             [](const auto& each) { return !each.loss.empty(); });
}
}  // namespace

TEST_CASE("apply: loss is judged by the effective values") {
  const std::vector<std::tuple<std::string, std::string, bool>> cases = {
      {"", "retention.ms: 6d", true},
      {"", "retention.ms: 7d", false},
      {"", "retention.ms: -1", false},
      {"retention.ms: -1", "retention.ms: 900d", true},
      {"retention.ms: 8d", "retention.ms: default", true},
      {"retention.ms: 6d", "retention.ms: default", false},
      {"", "retention.bytes: 1TB", true},
      {"retention.bytes: 1GB", "retention.bytes: 1GiB", false},
      {"", "cleanup.policy: [compact, delete]", true},
      {"cleanup.policy: [compact, delete]", "cleanup.policy: compact, retention.ms: 1", false},
      {"cleanup.policy: compact", "cleanup.policy: default", true},
      {"cleanup.policy: compact", "cleanup.policy: delete, retention.ms: -1", false},
      {"cleanup.policy: compact", "delete.retention.ms: 1h", true},
      {"", "delete.retention.ms: 1h", false},
      {"cleanup.policy: compact, min.compaction.lag.ms: 1h", "min.compaction.lag.ms: 0", true},
      {"cleanup.policy: compact", "max.compaction.lag.ms: 1h, segment.ms: 1h", false},
      {"millrace.retention.groups: [a, b]", "millrace.retention.groups: [b, c]", true},
      {"millrace.retention.groups: a", "millrace.retention.groups: [b, a]", false},
      {"millrace.retention.groups: a", "millrace.retention.groups.max.ms: 1d", true},
      {"millrace.retention.groups: a", "millrace.retention.groups.max.bytes: 1GB", true},
      {"", "millrace.retention.groups: a, millrace.retention.groups.max.ms: 1d", false},
      {"remote.storage.enable: true", "local.retention.ms: 1s", false},
      {"remote.storage.enable: true", "remote.storage.enable: false", false}};
  for (const auto& [before, after, is_loss] : cases) {
    CAPTURE(before, after);
    REQUIRE(loses_records(cluster_from(topic_with_config(before)), after) == is_loss);
  }
}

TEST_CASE("apply: Kafka deletes remote records, and may hide a default") {
  LiveCluster kafka =
      cluster_from(topic_with_config("remote.storage.enable: true, retention.ms: 1h"));
  kafka.is_millrace = false;
  kafka.topics.at("t").configs.at("retention.ms").inherited.reset();
  REQUIRE(loses_records(kafka, "remote.storage.enable: false"));
  REQUIRE(loses_records(kafka, "retention.ms: default"));
}

}  // namespace millrace::cli::test
