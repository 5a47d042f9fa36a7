#include "cli/commands/topic_choice.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <set>

#include "cli/commands/partition_choice.h"

namespace millrace::cli {
namespace {

Answer<std::set<std::string>> matching_topics(Context& context) {
  const auto& invocation = context.invocation();
  CLI_LET(client, context.client());
  CLI_LET(metadata, client->metadata_of_all());
  std::set<std::string> names;
  for (const auto& text : invocation.arguments()) {
    const RE2 pattern(text, RE2::Quiet);
    if (!pattern.ok()) {
      return problem(usage_problem(
          text, fmt::format("'{}' is not a regular expression: {}", text, pattern.error()),
          "write .* for any text, as in 'orders-.*'"));
    }
    bool matches = false;
    for (const auto& topic : metadata.topics) {
      const std::string name = topic.name.value_or("");
      if ((topic.is_internal && !invocation.has("--internal")) || !RE2::FullMatch(name, pattern))
        continue;
      names.insert(name);
      matches = true;
    }
    if (matches || invocation.has("--if-exists")) continue;
    return problem({ExitCode::kFailed, "UNKNOWN_TOPIC_OR_PARTITION", text,
                    fmt::format("no topic matches '{}'", text),
                    "a pattern has to match the whole name: write .* for any text"});
  }
  return names;
}

}  // namespace

Option regex_option() {
  return {.names = "--regex",
          .text = "each NAME is a regular expression for whole names; internal topics do not match",
          .kind = ValueKind::kFlag};
}

Outcome answer_for_matches(Context& context, Outcome (*answer)(Context&)) {
  if (!context.invocation().has("--regex")) return answer(context);
  if (context.invocation().arguments().empty())
    return Outcome::failed(usage_problem("NAME", "--regex needs a pattern", "such as 'orders-.*'"));
  const auto names = matching_topics(context);
  if (!names) return Outcome::failed(names.error());
  if (names->empty()) return {};
  context.set_arguments({names->begin(), names->end()});
  return answer(context);
}

Answer<kafka::MetadataResponse> named_topics(Client& client,
                                             const std::vector<std::string>& names) {
  CLI_LET(metadata, names.empty() ? client.metadata_of_all() : client.metadata_of(names));
  // Such a topic is being restored.
  if (names.empty())
    std::erase_if(metadata.topics, [](const auto& each) {
      return each.error_code == kafka::KafkaError::kLeaderNotAvailable;
    });
  sort_topics(metadata.topics);
  for (const auto& topic : metadata.topics) {
    if (topic.error_code == kafka::KafkaError::kNone) continue;
    const auto name = topic.name.value_or("");
    return problem(refused_by_node(topic.error_code, "", name, "cannot describe topic " + name));
  }
  return std::move(metadata);
}

Option partitions_option() {
  return {.names = "-p,--partition",
          .value = "N",
          .text = "only this partition",
          .kind = ValueKind::kInteger,
          .repeatable = true};
}

Answer<std::vector<GroupPartition>> named_partitions(const Invocation& invocation,
                                                     const std::vector<MetadataTopic>& topics) {
  std::set<GroupPartition> chosen;
  for (const auto& topic : topics) {
    const auto name = topic.name.value_or("");
    for (const auto& text : invocation.all("--partition")) {
      CLI_LET(index, parse_partition(text));
      if (index.value() >= std::ssize(topic.partitions))
        return problem(no_such_partition(name, index));
      chosen.emplace(name, index);
    }
    if (invocation.has("--partition")) continue;
    for (const auto& partition : topic.partitions) chosen.emplace(name, partition.partition_index);
  }
  return std::vector(chosen.begin(), chosen.end());
}

std::string partition_name(const GroupPartition& partition) {
  return fmt::format("{}-{}", partition.first, partition.second.value());
}

Problem no_offsets_of(const GroupPartition& partition) {
  return {ExitCode::kFailed, "LEADER_NOT_AVAILABLE", partition.first,
          "no leader returned the offsets of " + partition_name(partition),
          "millrace cluster health says why"};
}

}  // namespace millrace::cli
