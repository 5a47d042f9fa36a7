#include "cli/apply/spec_export.h"

#include "cli/apply/plan_diff.h"
#include "tests/unit/cli/apply/specs.h"

namespace millrace::cli::test {

TEST_CASE("apply: an export describes its cluster") {
  const LiveCluster live = cluster_from(R"(
topics:
- {name: 'null', config: {millrace.retention.groups: [default], cleanup.policy: []}}
- {name: 1e3, config: {millrace.retention.groups: 007, retention.ms: -1, preallocate: true}}
acls:
- {principal: 'User:CN=Zoë, O="a: #b"', deny: [read, write], group: "\t\n\\\u00a0\u200b\ufeff", host: '::1'}
- {principal: '*', allow: all, transactional-id: '~', pattern: prefixed}
quotas:
- {user: <default>, default-client-id: true, config: {request_percentage: 0.00000001}}
- {ip: '::1', config: {connection_creation_rate: 5}})");
  const std::string file = exported_spec(live);
  REQUIRE(diff_text(diff_rows(plan_apply(spec_from(file), live, {.prunes = true}))).empty());
  REQUIRE(spec_from(file).topics.at("1e3").configs.size() == 3);
}

TEST_CASE("apply: an export omits throttles, and warns of inherited retention") {
  LiveCluster live =
      cluster_from(topic_with_config("leader.replication.throttled.replicas: '0:1'"));
  REQUIRE(spec_from(exported_spec(live)).topics.at("t").configs.empty());
  REQUIRE(inherited_retention_warnings(live).empty());
  live.topics.at("t").configs.at("retention.ms").value = "-1";
  REQUIRE(inherited_retention_warnings(live).size() == 1);
}

}  // namespace millrace::cli::test
