#include "cli/apply/cluster_spec.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>

#include <algorithm>

#include "base/ip_address.h"
#include "cli/apply/config_values.h"
#include "cli/apply/yaml_tree.h"
#include "cli/commands/controller_acls.h"
#include "cli/quota/quota_requests.h"

namespace millrace::cli {

namespace {

Answer<std::string> required_text(const YamlNode& map, const char* what, const char* key) {
  if (const YamlNode* const node = map.find(key)) return node->scalar();
  return file_mistake(map.where, fmt::format("the {} has no {}", what, key));
}

Answer<std::string> optional_text(const YamlNode& map, const char* key, const char* fallback) {
  if (const YamlNode* const node = map.find(key)) return node->scalar();
  return fallback;
}

Answer<std::optional<std::int32_t>> optional_count(const YamlNode& map, const char* key,
                                                   std::int32_t max) {
  const YamlNode* const node = map.find(key);
  if (node == nullptr) return std::nullopt;
  CLI_LET(text, node->scalar());
  const std::int64_t count = config_number(text).value_or(0);
  if (count >= 1 && count <= max) return static_cast<std::int32_t>(count);
  return file_mistake(
      node->where, fmt::format("{} takes a whole number from 1 to {}, not '{}'", key, max, text));
}

Answer<void> require_true(const YamlNode& node) {
  if (absl::AsciiStrToLower(node.text) == "true") return {};
  return file_mistake(node.where, node.key + " takes only the value true");
}

Answer<void> check_wanted_topic_name(const std::string& name, const FileLine& where) {
  constexpr std::size_t kNameBytesMax = 249;
  const auto is_legal = [](unsigned char c) {
    return absl::ascii_isalnum(c) || c == '.' || c == '_' || c == '-';
  };
  if (name.empty() || name.size() > kNameBytesMax || name == "." || name == ".." ||
      !std::ranges::all_of(name, is_legal)) {
    return file_mistake(
        where, fmt::format("'{}' is not a valid topic name", name.substr(0, kNameBytesMax)),
        "use 1 to 249 ASCII letters, digits, '.', '_' and '-'");
  }
  if (is_managed_by_cluster(name))
    return file_mistake(where, name + " is an internal topic",
                        "the cluster manages it; remove it from the file");
  return {};
}

Answer<WantedConfig> parse_wanted_config(const YamlNode& node) {
  if (node.kind == YamlNode::Kind::kNull)
    return file_mistake(node.where, node.key + " has no value",
                        "write NAME: VALUE, or NAME: default to remove the topic's own value");
  if (node.text == "default") return WantedConfig{std::nullopt, node.where};
  CLI_LET(items, node.scalars());
  return WantedConfig{canonical_config_value(node.key, fmt::format("{}", fmt::join(items, ","))),
                      node.where};
}

Answer<void> add_wanted_topic(const YamlNode& node, ClusterSpec& spec) {
  CLI_TRY(node.check_keys("a topic", {"name", "partitions", "replication-factor", "config"}));
  CLI_LET(name, required_text(node, "topic", "name"));
  CLI_TRY(check_wanted_topic_name(name, node.find("name")->where));
  CLI_LET(partitions, optional_count(node, "partitions", INT32_MAX));
  CLI_LET(factor, optional_count(node, "replication-factor", INT16_MAX));
  const auto [topic, is_new] =
      spec.topics.emplace(name, WantedTopic{node.where, partitions, factor});
  if (!is_new)
    return file_mistake(node.where, fmt::format("topic {} is already defined at {}", name,
                                                topic->second.where.describe()));
  const YamlNode* const configs = node.find("config");
  if (configs == nullptr || configs->kind == YamlNode::Kind::kNull) return {};
  if (configs->kind != YamlNode::Kind::kMap)
    return file_mistake(configs->where, "config has to consist of NAME: VALUE",
                        "such as retention.ms: 7d");
  for (const YamlNode& entry : configs->children) {
    CLI_LET(config, parse_wanted_config(entry));
    topic->second.configs.emplace(entry.key, std::move(config));
  }
  return {};
}

/// A cluster that validates such topics separately would accept both, and then create one.
Answer<void> check_name_collisions(const ClusterSpec& spec) {
  std::map<std::string, std::string> names;
  for (const auto& [name, topic] : spec.topics) {
    std::string unified = name;
    std::ranges::replace(unified, '.', '_');
    if (const auto [other, is_new] = names.emplace(unified, name); !is_new)
      return file_mistake(topic.where,
                          fmt::format("topic {} collides with {}", name, other->second),
                          "names must differ in more than '.' and '_'");
  }
  return {};
}

/// Returns the ACL's only entry whose key is one of `words`, and the word's number.
Answer<std::pair<const YamlNode*, std::int8_t>> only_acl_key(const YamlNode& acl,
                                                             const std::vector<AclWord>& words) {
  std::vector<std::pair<const YamlNode*, std::int8_t>> found;
  for (const AclWord& word : words) {
    if (const YamlNode* const node = acl.find(word.word)) found.emplace_back(node, word.number);
  }
  if (found.size() == 1) return found.front();
  return file_mistake(
      acl.where, fmt::format("an ACL needs exactly one of {}", fmt::join(all_words(words), ", ")));
}

/// Returns an ACL of which only the resource is set.
Answer<AclEntry> parse_acl_resource(const YamlNode& node) {
  CLI_LET(resource, only_acl_key(node, resource_words()));
  CLI_LET(name, resource.first->scalar());
  if (resource.first->key == "cluster") {
    CLI_TRY(require_true(*resource.first));
    name = controller::kClusterResource;
  }
  CLI_LET(pattern, optional_text(node, "pattern", "literal"));
  const std::int8_t number = number_of_word(pattern_words(), pattern).value_or(kAnyAclNumber);
  if (number < kLiteralPattern)
    return file_mistake(node.find("pattern")->where,
                        fmt::format("pattern takes literal or prefixed, not '{}'", pattern));
  return AclEntry{resource.second, name, number, "", ""};
}

Answer<void> add_wanted_acls(const YamlNode& node, ClusterSpec& spec) {
  std::vector<std::string> keys = all_words(resource_words());
  keys.insert(keys.begin(), {"principal", "allow", "deny", "host", "pattern"});
  CLI_TRY(node.check_keys("an ACL", keys));
  CLI_LET(acl, parse_acl_resource(node));
  CLI_LET(principal, required_text(node, "ACL", "principal"));
  CLI_LET(host, optional_text(node, "host", "*"));
  CLI_LET(permission, only_acl_key(node, permission_words()));
  acl.principal = principal_named(principal);
  acl.host = host;
  acl.permission = permission.second;
  CLI_LET(operations, permission.first->scalars());
  if (operations.empty()) return file_mistake(permission.first->where, "the ACL has no operation");
  for (const std::string& operation : operations) {
    const auto number = number_of_word(operation_words(), operation);
    if (!number) {
      return file_mistake(
          permission.first->where, fmt::format("there is no operation '{}'", operation),
          fmt::format("use one or a list of [{}]", fmt::join(all_words(operation_words()), ", ")));
    }
    acl.operation = *number;
    if (const Status valid = controller::check_acl(to_controller_acl(acl)); !valid)
      return file_mistake(node.where, valid.error().message);
    spec.acls->emplace(acl, node.where);
  }
  return {};
}

Answer<controller::QuotaEntity> parse_quota_entity(const YamlNode& node) {
  controller::QuotaEntity entity;
  for (const controller::EntityType& type : controller::kEntityTypes) {
    const YamlNode* const named = node.find(type.name);
    if (const YamlNode* const by_default = node.find(fmt::format("default-{}", type.name))) {
      if (named != nullptr)
        return file_mistake(named->where,
                            fmt::format("give {0} or default-{0}, not both", type.name));
      CLI_TRY(require_true(*by_default));
      entity.*type.part = controller::EntityPart::of(std::nullopt);
    } else if (named != nullptr) {
      CLI_LET(name, named->scalar());
      entity.*type.part = controller::EntityPart::of(name);
    }
  }
  if (entity == controller::QuotaEntity())
    return file_mistake(node.where, "the quota names no user, client-id or ip");
  if (auto address = canonical_ip_address(entity.ip.name)) entity.ip.name = *std::move(address);
  return entity;
}

Answer<void> add_wanted_quotas(const YamlNode& node, ClusterSpec& spec) {
  CLI_TRY(node.check_keys("a quota", {"user", "client-id", "ip", "default-user",
                                      "default-client-id", "default-ip", "config"}));
  CLI_LET(entity, parse_quota_entity(node));
  const YamlNode* const configs = node.find("config");
  if (configs == nullptr || configs->kind != YamlNode::Kind::kMap)
    return file_mistake(node.where, "the quota has no limits",
                        "add some, such as config: {producer_byte_rate: 10MB}");
  for (const YamlNode& entry : configs->children) {
    CLI_LET(text, entry.scalar());
    const auto change = parse_quota_change(entry.key, text);
    if (!change) return file_mistake(entry.where, change.error().message);
    if (const auto valid = check_alteration({entity, {*change}}); !valid)
      return file_mistake(entry.where, valid.error().message);
    const auto [quota, is_new] = spec.quotas->emplace(controller::QuotaId{entity, change->key},
                                                      WantedQuota{*change->value, entry.where});
    if (is_new) continue;
    return file_mistake(entry.where, fmt::format("{} of {} is already defined at {}", entry.key,
                                                 describe(entity), quota->second.where.describe()));
  }
  return {};
}

Answer<void> add_spec_document(YamlNode document, ClusterSpec& spec) {
  std::erase_if(document.children, [](const YamlNode& each) { return each.key.starts_with("x-"); });
  CLI_TRY(document.check_keys("the file", {"topics", "acls", "quotas"}));
  for (const YamlNode& section : document.children) {
    if (section.kind != YamlNode::Kind::kList)
      return file_mistake(section.where, section.key + " has to be a list",
                          "begin each item with '- ', or write [] for none");
    auto* add = add_wanted_topic;
    if (section.key == "acls") {
      if (!spec.acls) spec.acls.emplace();
      add = add_wanted_acls;
    } else if (section.key == "quotas") {
      if (!spec.quotas) spec.quotas.emplace();
      add = add_wanted_quotas;
    }
    for (const YamlNode& item : section.children) CLI_TRY(add(item, spec));
  }
  return {};
}

}  // namespace

Answer<ClusterSpec> parse_cluster_spec(const std::vector<SpecFile>& files, bool prunes) {
  ClusterSpec spec;
  std::size_t tree_bytes = 0;
  std::size_t empty_files = 0;
  for (const SpecFile& file : files) {
    CLI_LET(documents, parse_yaml(file, tree_bytes));
    if (documents.empty() && (prunes || ++empty_files == files.size()))
      return file_mistake({file.name}, "the file is empty",
                          "if that is intended, write topics: [] into it");
    for (YamlNode& document : documents) CLI_TRY(add_spec_document(std::move(document), spec));
  }
  CLI_TRY(check_name_collisions(spec));
  return spec;
}

bool is_managed_by_cluster(const std::string& topic) {
  return topic == "__consumer_offsets" || topic == "__transaction_state" ||
         topic == "__share_group_state" || topic == "__cluster_metadata" ||
         topic == "__remote_log_metadata";
}

}  // namespace millrace::cli
