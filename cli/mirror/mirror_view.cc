#include "cli/mirror/mirror_view.h"

#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "cli/commands/node_choice.h"
#include "cli/output/table.h"

namespace millrace::cli {
namespace {

Answer<kafka::DescribeMirrorsResponse> describe_mirrors_on(const ChosenNodes& nodes, NodeId id,
                                                           const std::optional<std::string>& name) {
  CLI_LET(node, nodes.client->advertised_node(nodes.cluster, id));
  CLI_TRY(check_has_mirrors(*node));
  CLI_LET(response, node->ask<kafka::DescribeMirrorsResponse>(
                        [&](std::int16_t) { return kafka::DescribeMirrorsRequest{name}; }));
  if (response.error_code == kafka::KafkaError::kNone) return std::move(response);
  return problem(refused_by_node(response.error_code, response.error_message.value_or(""),
                                 name.value_or(""), "cannot describe mirrors"));
}

/// During a leader change two nodes may list a partition or a group. One entry stays.
template <class Item, class Key>
void add_missing(std::vector<Item>& to, const std::vector<Item>& from, Key key) {
  to.insert(to.end(), from.begin(), from.end());
  std::ranges::sort(to, {}, key);
  to.erase(std::ranges::unique(to, {}, key).begin(), to.end());
}

void add_node_view(MirrorView& to, const MirrorView& from) {
  add_missing(to.problems, from.problems, std::identity());
  add_missing(to.warnings, from.warnings, std::identity());
  add_missing(to.groups, from.groups, &kafka::DescribeMirrorsResponse::MirroredGroup::group_id);
  to.groups_metadata_end = std::min(to.groups_metadata_end, from.groups_metadata_end);
  for (const MirroredTopicView& topic : from.topics) {
    const auto own = std::ranges::lower_bound(to.topics, topic.name, {}, &MirroredTopicView::name);
    if (own == to.topics.end() || own->name != topic.name) continue;
    add_missing(own->partitions, topic.partitions,
                &kafka::DescribeMirrorsResponse::MirroredPartition::partition_index);
  }
}

}  // namespace

Answer<void> check_has_mirrors(const NodeSession& node) {
  if (node.has(kafka::ApiKey::kDescribeMirrors)) return {};
  return problem({ExitCode::kFailed, "UNSUPPORTED_VERSION", node.endpoint().text(),
                  fmt::format("{} has no mirrors", node.endpoint().text()),
                  "connect to the Millrace cluster that receives the topics, not to the source; "
                  "all its nodes have to run this release"});
}

Answer<MirrorsView> describe_mirrors(Context& context, const std::optional<std::string>& name) {
  CLI_LET(nodes, chosen_nodes(context));
  MirrorsView view{kNoOffset, {}, nodes.notes};
  std::vector<kafka::DescribeMirrorsResponse> responses;
  std::optional<Problem> failure;
  for (const NodeId id : nodes.ids) {
    auto response = describe_mirrors_on(nodes, id, name);
    if (response) {
      responses.push_back(std::move(*response));
      continue;
    }
    view.notes.push_back(
        fmt::format("node {} was skipped: {}", id.value(), response.error().message));
    failure = std::move(response).error();
  }
  if (responses.empty()) return problem(failure.value_or(Problem()));
  std::ranges::sort(responses, std::greater(), &kafka::DescribeMirrorsResponse::metadata_end);
  view.metadata_end = responses.front().metadata_end;
  view.mirrors = responses.front().mirrors;
  for (MirrorView& mirror : view.mirrors) {
    if (failure) mirror.groups_metadata_end = kNoOffset;
    for (const auto& response : responses) {
      const auto other = std::ranges::find(response.mirrors, mirror.name, &MirrorView::name);
      if (other != response.mirrors.end()) add_node_view(mirror, *other);
    }
  }
  if (!name || !view.mirrors.empty()) return view;
  return problem({ExitCode::kFailed, "RESOURCE_NOT_FOUND", *name,
                  fmt::format("there is no mirror '{}'", *name),
                  "millrace mirror list shows them"});
}

kafka::AlterMirrorRequest mirror_request(const Context& context, MirrorAction action) {
  kafka::AlterMirrorRequest request;
  request.name = context.invocation().arguments().front();
  request.action = static_cast<std::int8_t>(action);
  return request;
}

Answer<kafka::AlterMirrorResponse> alter_mirror(Context& context, kafka::AlterMirrorRequest request,
                                                const std::string& verb) {
  CLI_LET(client, context.client());
  CLI_LET(node, client->any_node());
  CLI_TRY(check_has_mirrors(*node));
  request.timeout_ms = client->node_timeout_ms();
  CLI_LET(response, client->change<kafka::AlterMirrorResponse>(
                        [&](std::int16_t) { return request; },
                        [](const auto& each) {
                          return each.error_code == kafka::KafkaError::kNotController;
                        }));
  if (response.error_code == kafka::KafkaError::kNone) return std::move(response);
  return problem(mirror_refusal(response, request.name,
                                fmt::format("cannot {} mirror '{}'", verb, request.name)));
}

Problem mirror_refusal(const kafka::AlterMirrorResponse& response, const std::string& target,
                       const std::string& attempted) {
  Problem refusal =
      refused_by_node(response.error_code, response.error_message.value_or(""), target, attempted);
  // The node's message says what to do; the usual hints for these errors are about topics.
  if (response.error_code != kafka::KafkaError::kClusterAuthorizationFailed) refusal.hint.clear();
  return refusal;
}

std::string describe_uncopied_records(const MirroredTopicView& topic) {
  constexpr std::size_t kNamedPartitionsMax = 10;
  std::string places;
  std::size_t count = 0;
  for (const auto& partition : topic.partitions) {
    if (partition.lag <= 0 || ++count > kNamedPartitionsMax) continue;
    places += fmt::format("{}partition {} from offset {}", count > 1 ? ", " : "",
                          partition.partition_index.value(), partition.copied_end.value());
  }
  if (count > kNamedPartitionsMax)
    places += fmt::format(", and {} more partitions", count - kNamedPartitionsMax);
  if (count > 0) return "the source has records that were never copied: " + places;
  const bool is_known =
      std::ssize(topic.partitions) == topic.partition_count &&
      std::ranges::none_of(topic.partitions, [](const auto& each) { return each.lag < 0; });
  return is_known ? "" : "whether the source has further records is unknown";
}

Argument mirror_argument() {
  return {.name = "MIRROR", .text = "name of the mirror", .min = 1, .max = 1};
}

std::vector<std::string> describe_missing_topics(const MirrorView& mirror, bool is_dry_run) {
  std::vector<std::string> lines;
  std::set<std::string> added;
  for (const auto& group : mirror.groups) {
    if (group.missing_topics.empty()) continue;
    lines.push_back(
        printable(fmt::format("warning: group '{}' needs topics that the mirror does not copy: {}",
                              group.group_id, fmt::join(group.missing_topics, ", "))));
    for (const std::string& topic : group.missing_topics)
      added.insert(absl::StrReplaceAll(topic, {{".", "[.]"}}));
  }
  if (lines.empty()) return lines;
  std::vector<std::string> patterns = mirror.topic_patterns;
  patterns.insert(patterns.end(), added.begin(), added.end());
  std::string command = is_dry_run ? "use" : "millrace mirror alter " + mirror.name;
  for (const std::string& pattern : patterns)
    command += fmt::format(" --topics '{}'", absl::StrReplaceAll(pattern, {{"'", "'\\''"}}));
  lines.push_back("add them before the application starts here, or it loses its state: " +
                  printable(command));
  if (!mirror.excluded_topic_patterns.empty())
    lines.emplace_back("if --exclude-topics matches one of them, change that option too");
  return lines;
}

}  // namespace millrace::cli
