#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <memory>
#include <optional>

#include "cli/commands/access_settings.h"
#include "cli/commands/acl_rules_view.h"
#include "cli/commands/commands.h"
#include "cli/context.h"
#include "cli/text/nearest.h"
#include "controller/metadata/acl_rules.h"

namespace millrace::cli {
namespace {

/// What is asked.
struct AccessQuestion {
  std::string principal;
  std::int8_t operation = 0;
  std::int8_t resource_type = 0;
  std::string resource_name;
  std::string host;
  bool networks_match = true;
};

Answer<std::int8_t> number_named(const std::vector<AclWord>& words, const std::string& text,
                                 const char* argument) {
  if (const auto number = number_of_word(words, text)) return *number;
  const auto known = all_words(words);
  return problem(usage_problem(
      argument, fmt::format("{} '{}': not one of {}", argument, text, fmt::join(known, ", ")),
      did_you_mean(text, known)));
}

/// "topic orders", "topic:orders" or "cluster".
Answer<AccessQuestion> question_in(const Invocation& invocation) {
  const auto& words = invocation.arguments();
  AccessQuestion question;
  question.principal = principal_named(words[0]);
  question.host = invocation.text_or("--host", "*");
  if (question.host != "*" && !parse_ip_address(question.host))
    return problem(usage_problem("--host",
                                 fmt::format("--host '{}' is no IP address", question.host),
                                 "nodes know their clients by address only"));
  const auto operation = number_named(operation_words(), words[1], "OPERATION");
  if (!operation) return problem(operation.error());
  question.operation = *operation;
  const auto colon = words.size() == 3 ? words[2].find(':') : std::string::npos;
  const auto type = number_named(resource_words(), words[2].substr(0, colon), "RESOURCE");
  if (!type) return problem(type.error());
  question.resource_type = *type;
  if (words.size() == 4) question.resource_name = words[3];
  if (colon != std::string::npos) question.resource_name = words[2].substr(colon + 1);
  const bool is_cluster = *type == static_cast<std::int8_t>(controller::ResourceType::kCluster);
  if (is_cluster) question.resource_name = controller::kClusterResource;
  if (!question.resource_name.empty()) return question;
  return problem(
      usage_problem("RESOURCE", fmt::format("it is not said which {}", words[2]),
                    fmt::format("millrace acl check {} {} {} NAME", words[0], words[1], words[2])));
}

/// Every rule that counts for the resource.
Answer<std::vector<AclEntry>> fitting_acls(Client& client, const AccessQuestion& question) {
  constexpr std::int8_t kMatchPattern = 2;
  auto filter = any_acl();
  filter.resource_type_filter = question.resource_type;
  filter.resource_name_filter = question.resource_name;
  filter.pattern_type_filter = kMatchPattern;
  return find_acls(client, {filter});
}

/// Those that this command understands.
std::shared_ptr<const controller::Acls> rules_in(const std::vector<AclEntry>& entries) {
  auto acls = std::make_shared<controller::Acls>();
  for (const auto& entry : entries) {
    controller::Acl acl{static_cast<controller::ResourceType>(entry.resource_type),
                        static_cast<controller::PatternType>(entry.pattern_type),
                        entry.resource_name,
                        entry.principal,
                        entry.host,
                        static_cast<controller::Operation>(entry.operation),
                        static_cast<controller::Permission>(entry.permission)};
    if (controller::check_acl(acl)) acls->insert(std::move(acl));
  }
  return acls;
}

AclEntry entry_of(const controller::Acl& acl) {
  return {static_cast<std::int8_t>(acl.resource),
          acl.name,
          static_cast<std::int8_t>(acl.pattern),
          acl.principal,
          acl.host,
          static_cast<std::int8_t>(acl.operation),
          static_cast<std::int8_t>(acl.permission)};
}

/// What one node says to the question.
struct Verdict {
  bool is_allowed = false;
  std::string reason;
  std::optional<AclEntry> acl;

  friend bool operator==(const Verdict&, const Verdict&) = default;
};

Answer<Verdict> judge(const AccessQuestion& question, const AccessSettings& settings,
                      const std::shared_ptr<const controller::Acls>& acls) {
  if (settings.authorizer.empty())
    return Verdict{true, "without authorizer.class.name everybody may do everything", std::nullopt};
  auto super_users = controller::parse_super_users(settings.super_users);
  if (!super_users) {
    return problem({ExitCode::kFailed, "INVALID_CONFIG", "super.users",
                    "a node has super.users that cannot be read: " + super_users.error().message,
                    ""});
  }
  controller::AclRules rules(acls, {std::move(*super_users), settings.is_open});
  rules.set_matches_networks(question.networks_match);
  const auto decision = rules.decide(
      question.principal, question.host, static_cast<controller::Operation>(question.operation),
      static_cast<controller::ResourceType>(question.resource_type), question.resource_name);
  Verdict verdict{decision.is_allowed, controller::describe(decision), std::nullopt};
  if (decision.acl != nullptr) verdict.acl = entry_of(*decision.acl);
  return verdict;
}

std::string flags_for(const AccessQuestion& question) {
  const auto type = word_of(resource_words(), question.resource_type);
  if (type == "cluster") return "--cluster";
  return fmt::format("--{} '{}'", type == "user" ? "user-principal" : type, question.resource_name);
}

/// The rule to add, or to look at.
std::string advice_for(const AccessQuestion& question, const Verdict& verdict) {
  const auto operation = word_of(operation_words(), question.operation);
  if (verdict.acl) return "that rule wins over all that allow; millrace acl delete removes it";
  return fmt::format(
      "this would allow it: millrace acl create --allow-principal '{}' --operation {} {}",
      question.principal, operation, flags_for(question));
}

Json verdict_json(const AccessQuestion& question, const Verdict& verdict) {
  return {{"allowed", verdict.is_allowed},
          {"principal", question.principal},
          {"operation", word_of(operation_words(), question.operation)},
          {"resource_type", word_of(resource_words(), question.resource_type)},
          {"resource_name", question.resource_name},
          {"host", question.host},
          {"reason", verdict.reason},
          {"rule", verdict.acl ? Json(acl_sentence(*verdict.acl)) : Json()}};
}

/// Nodes with other settings may answer in another way.
Answer<void> compare_nodes(const AccessQuestion& question,
                           const std::map<NodeId, AccessSettings>& nodes,
                           const std::shared_ptr<const controller::Acls>& acls,
                           const Verdict& first, Outcome& outcome) {
  for (const auto& [id, settings] : nodes) {
    const auto verdict = judge(question, settings, acls);
    if (!verdict) return problem(verdict.error());
    if (verdict->is_allowed == first.is_allowed) continue;
    outcome.notes.push_back(fmt::format("node {} decides otherwise, by its own settings: {}",
                                        to_string(id), verdict->reason));
  }
  return {};
}

Outcome verdict_outcome(const AccessQuestion& question, const Verdict& verdict) {
  Outcome outcome;
  outcome.items.push_back(verdict_json(question, verdict));
  const auto target = fmt::format(
      "{} {} on {} {}", question.principal, word_of(operation_words(), question.operation),
      word_of(resource_words(), question.resource_type), question.resource_name);
  if (verdict.is_allowed) {
    outcome.notes.push_back(fmt::format("{}: allowed; {}", target, verdict.reason));
  } else {
    outcome.errors.push_back({ExitCode::kFailed, "DENIED", question.principal,
                              fmt::format("{}: denied; {}", target, verdict.reason),
                              advice_for(question, verdict)});
  }
  return outcome;
}

Outcome check_access(Context& context) {
  auto question = question_in(context.invocation());
  if (!question) return Outcome::failed(question.error());
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto metadata = (*client)->cluster_metadata();
  if (!metadata) return Outcome::failed(metadata.error());
  const auto nodes = ask_access_settings(**client, *metadata);
  if (nodes.empty()) {
    return Outcome::failed({ExitCode::kFailed, "CLUSTER_AUTHORIZATION_FAILED", "",
                            "no node tells its authorizer.class.name",
                            "that needs describe-configs on the cluster"});
  }
  const bool is_guarded = std::any_of(
      nodes.begin(), nodes.end(), [](const auto& node) { return !node.second.authorizer.empty(); });
  std::vector<AclEntry> found;
  if (is_guarded) {
    auto acls = fitting_acls(**client, *question);
    if (!acls) return Outcome::failed(acls.error());
    found = std::move(*acls);
  }
  if (std::ranges::any_of(
          found, [](const AclEntry& acl) { return parse_ip_network(acl.host).has_value(); })) {
    const auto matches = networks_match(**client);
    if (!matches) return Outcome::failed(matches.error());
    question->networks_match = *matches;
  }
  const auto acls = rules_in(found);
  const auto first = judge(*question, nodes.begin()->second, acls);
  if (!first) return Outcome::failed(first.error());
  auto outcome = verdict_outcome(*question, *first);
  if (auto compared = compare_nodes(*question, nodes, acls, *first, outcome); !compared)
    return Outcome::failed(compared.error());
  const bool has_hosts =
      std::any_of(found.begin(), found.end(), [](const AclEntry& acl) { return acl.host != "*"; });
  if (has_hosts && question->host == "*") {
    outcome.notes.emplace_back(
        "rules for single addresses and networks were left out: --host ADDRESS asks for one");
  }
  return outcome;
}

}  // namespace

Command acl_check_command() {
  return {
      .path = "acl check",
      .summary = "Tell whether a user may do something, and which rule decides",
      .details =
          "Judges as the nodes do, by the cluster's rules and by what their settings say in "
          "authorizer.class.name, super.users and allow.everyone.if.no.acl.found. OPERATION is "
          "what "
          "acl create takes, RESOURCE the type and the name: topic orders, group billing, or "
          "cluster. Exits with 0 for yes and with 1 for no.",
      .argument = {.name = "USER OPERATION RESOURCE",
                   .text = "who, what and with which resource",
                   .min = 3,
                   .max = 4},
      .options =
          {{.names = "--host",
            .value = "ADDRESS",
            .text = "from this address; without it rules for addresses and networks do not count"}},
      .shape = {.fields = {{"allowed", FieldType::kBoolean, "whether the user may"},
                           {"principal", FieldType::kString, "the user, as User:NAME"},
                           {"operation", FieldType::kString, "what"},
                           {"resource_type", FieldType::kString, "with a topic, group and so on"},
                           {"resource_name", FieldType::kString, "its name"},
                           {"host", FieldType::kString, "from which address; * for any other"},
                           {"reason", FieldType::kString, "why"},
                           {"rule", FieldType::kString, "the rule that decides; null for none",
                            true}},
                .columns = {{"ALLOWED", "allowed"},
                            {"PRINCIPAL", "principal"},
                            {"OPERATION", "operation"},
                            {"RESOURCE", "resource_type"},
                            {"NAME", "resource_name"},
                            {"HOST", "host"},
                            {"REASON", "reason"},
                            {"RULE", "rule"}},
                .name = "allowed",
                .silent_table = true},
      .examples = {{"millrace acl check ann read topic orders", "may ann read it?"},
                   {"millrace acl check User:ann alter cluster --host 10.0.0.9",
                    "may she create users from there?"}},
      .answer = check_access,
  };
}

}  // namespace millrace::cli
