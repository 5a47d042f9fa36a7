#pragma once

#include <string>

#include "base/settings/settings_table.h"
#include "cli/apply/apply_plan.h"
#include "tests/support/catch.h"

namespace millrace::cli::test {

inline ClusterSpec spec_from(const std::string& yaml) {
  auto spec = parse_cluster_spec({{"f", yaml}}, false);
  if (!spec) FAIL(spec.error().message);
  return *std::move(spec);
}

/// A cluster that has what the file describes, with the usual defaults and the super user root.
inline LiveCluster cluster_from(const std::string& yaml) {
  const ClusterSpec spec = spec_from(yaml);
  LiveCluster live{.acls = std::set<AclEntry>(), .policies = {{{"User:root"}, false}}};
  for (const auto& [name, wanted] : spec.topics) {
    LiveTopic& topic =
        live.topics[name] = {wanted.partitions.value_or(3), wanted.replication_factor.value_or(3)};
    for (const SettingSpec& setting : all_settings()) {
      if (setting.scope == SettingScope::kTopic)
        topic.configs[std::string(setting.name)].value = setting.fallback;
    }
    for (const auto& [key, config] : wanted.configs)
      topic.configs[key] = {*config.value, true, topic.configs[key].value};
  }
  if (spec.acls) {
    for (const auto& [acl, where] : *spec.acls) live.acls->insert(acl);
  }
  live.quotas.emplace();
  if (spec.quotas) {
    for (const auto& [id, quota] : *spec.quotas) live.quotas->emplace(id, quota.value);
  }
  return live;
}

inline std::string topic_with_config(const std::string& config) {
  return "topics: [{name: t, config: {" + config + "}}]";
}

}  // namespace millrace::cli::test
