#include <fmt/format.h>

#include <algorithm>

#include "base/settings/settings_table.h"

namespace millrace {
namespace {

std::string_view type_name(SettingType type) {
  switch (type) {
    case SettingType::kBool:
      return "true or false";
    case SettingType::kInt:
      return "int";
    case SettingType::kLong:
      return "long";
    case SettingType::kDouble:
      return "number";
    case SettingType::kString:
      return "text";
    case SettingType::kList:
      return "list";
    case SettingType::kPassword:
      break;
  }
  return "password";
}

std::string cell(std::string_view text) {
  return text.empty() ? "" : fmt::format("`{}`", text);
}

std::string takes(const SettingSpec& spec) {
  std::string text(type_name(spec.type));
  std::string_view rest = spec.choices;
  for (const char* separator = ": "; !rest.empty(); separator = ", ") {
    const auto end = rest.find('|');
    text += separator + cell(rest.substr(0, end));
    rest = end == std::string_view::npos ? "" : rest.substr(end + 1);
  }
  return text;
}

/// Two defaults follow the size of the cluster.
std::string default_of(const SettingSpec& spec) {
  if (spec.name == "default.replication.factor") return "`3` on three nodes";
  if (spec.name == "min.insync.replicas") return "`2` on three nodes";
  return cell(spec.fallback);
}

std::string remark(const SettingSpec& spec) {
  std::string text(spec.doc);
  if (!spec.kafka_default.empty()) {
    text += fmt::format(" **Kafka's default: {}.**", spec.kafka_default);
  }
  if (spec.effect == SettingEffect::kRefused) text += " *Other values are refused.*";
  if (is_of_one_node(spec.name)) {
    text += " *Only dynamic, for one node.*";
  } else if (spec.scope == SettingScope::kCluster) {
    text += is_of_controller(spec.name) ? " *Dynamic, for all nodes only.*" : " *Dynamic.*";
  }
  const char* separator = " Broker setting: ";
  for (const auto& synonym : spec.synonyms) {
    if (synonym.name.empty()) break;
    text += separator + cell(synonym.name);
    separator = ", ";
  }
  return text;
}

constexpr std::string_view kTableHead = "| Name | Takes | Default | |\n|---|---|---|---|\n";

std::string table_row(const SettingSpec& spec) {
  return fmt::format("| `{}` | {} | {} | {} |\n", spec.name, takes(spec), default_of(spec),
                     remark(spec));
}

/// A setting belongs to the first subject that has a part of its name.
struct Subject {
  std::string_view title;
  std::vector<std::string_view> name_parts;
};
std::vector<Subject> reference_subjects() {
  return {
      {"Node and quorum",
       {"process.", "node.id", "broker.", "controller.", ".fence.", ".loops", ".threads"}},
      {"Console, metrics and log lines", {"millrace.http.", "millrace.log.", "millrace.capacity."}},
      {"Security",
       {"ssl.", "sasl.", "peer.", "authoriz", "super.", "acl.", "reauth", "authentication"}},
      {"Listeners and connections",
       {"listener", "connection", "socket.", "inflight", "fetch.", "quota."}},
      {"Groups", {"group", "offsets.", "offset.metadata"}},
      {"Producers and transactions", {"producer.", "transaction"}},
      {"Replication", {"replica", "leader", "mirror"}},
      {"Topics and storage", {""}}};
}

std::string broker_sections() {
  const std::vector<Subject> subjects = reference_subjects();
  std::vector<std::string> rows(subjects.size());
  for (const auto& spec : all_settings()) {
    if (spec.scope == SettingScope::kTopic || spec.effect == SettingEffect::kNoEffect) continue;
    const auto subject = std::ranges::find_if(subjects, [&](const Subject& each) {
      return std::ranges::any_of(each.name_parts, [&](auto part) {
        return spec.name.find(part) != std::string_view::npos;
      });
    });
    rows[static_cast<std::size_t>(subject - subjects.begin())] += table_row(spec);
  }
  std::string text;
  for (std::size_t i = 0; i < subjects.size(); ++i)
    text += fmt::format("\n## {}\n\n{}{}", subjects[i].title, kTableHead, rows[i]);
  return text;
}

std::string section(std::string_view title, bool is_of_topics, bool has_effect) {
  std::string text = fmt::format("\n## {}\n\n{}", title, kTableHead);
  for (const auto& spec : all_settings()) {
    if ((spec.scope == SettingScope::kTopic) == is_of_topics &&
        (spec.effect != SettingEffect::kNoEffect) == has_effect)
      text += table_row(spec);
  }
  return text;
}

}  // namespace

std::string settings_reference() {
  std::string page =
      "# Settings\n\n"
      "Made from `base/settings/table.cc`; a test keeps the two equal.\n\n"
      "A setting comes from `--config FILE` (Kafka's server.properties format) or `--set\n"
      "key=value`. One that Kafka knows and that does nothing here is warned about; one that is\n"
      "unsafe to ignore, or that is unknown, keeps the node from starting, and all of them are\n"
      "reported at once.\n";
  page +=
      "\nA setting of a node is read at its start. Those marked *Dynamic* can also be altered "
      "while the\n"
      "cluster runs, for all nodes or for one.\n";
  page += broker_sections();
  page += section("Of a topic", /*is_of_topics=*/true, /*has_effect=*/true);
  page += section("Of a node, without effect here", /*is_of_topics=*/false, /*has_effect=*/false);
  page += section("Of a topic, without effect here", /*is_of_topics=*/true, /*has_effect=*/false);
  page += "\n## Known to Kafka, not to be set or without effect here\n\n| Names | |\n|---|---|\n";
  for (const auto& family : setting_families()) {
    std::string names;
    for (const auto name : names_of(family)) names += (names.empty() ? "" : ", ") + cell(name);
    page +=
        fmt::format("| {} | {}: {} |\n", names,
                    family.effect == SettingEffect::kRefused ? "refused" : "no effect", family.why);
  }
  return page;
}

}  // namespace millrace
