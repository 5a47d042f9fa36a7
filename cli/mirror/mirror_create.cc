#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cmath>
#include <numeric>
#include <thread>

#include "cli/commands/commands.h"
#include "cli/commands/node_choice.h"
#include "cli/mirror/mirror_view.h"
#include "cli/output/table.h"
#include "cli/placement/replica_sizes.h"
#include "cli/text/quantity.h"
#include "cli/text/rate.h"

namespace millrace::cli {
namespace {

std::vector<Option> mirror_spec_options(bool is_new) {
  const auto patterns = [](const char* names, const char* text, bool is_required = false) {
    return Option{.names = names,
                  .value = "PATTERN",
                  .text = text,
                  .repeatable = true,
                  .required = is_required};
  };
  std::vector<Option> options = {
      patterns("--topics", "copy the topics whose whole name matches this regular expression",
               is_new),
      patterns("--exclude-topics", "but not those that match this one"),
      patterns("--groups", "copy the offsets of the consumer groups and share groups that match"),
      {.names = "--acls",
       .text = "copy all ACLs on topics, groups and transactional ids",
       .kind = ValueKind::kFlag},
      {.names = "--max-rate",
       .value = "BYTES",
       .text = "limit for each node, per second, such as 50MB; 0 for none"},
      {.names = "--dry-run",
       .text = "check the source from every node, show the sizes, change nothing",
       .kind = ValueKind::kFlag}};
  if (!is_new)
    options.push_back({.names = "--no-acls",
                       .text = "stop copying ACLs; the copies stay",
                       .kind = ValueKind::kFlag});
  return options;
}

Shape mirror_spec_shape() {
  return {
      .fields = {{"name", FieldType::kString, "name of the mirror"},
                 {"source_cluster_id", FieldType::kString, "id of the source cluster"},
                 {"topics",
                  FieldType::kObjects,
                  "topics of the source that match",
                  false,
                  {{"name", FieldType::kString, "name of the topic"},
                   {"bytes", FieldType::kInteger,
                    "size of one replica of each partition on the disks of the source", true}}},
                 {"result", FieldType::kString, "created, altered, would create or would alter"}},
      .columns = {{"MIRROR", "name"},
                  {"TOPIC", "topics.name"},
                  {"RESULT", "result"},
                  {"BYTES", "topics.bytes"}},
      .rows = "topics",
      .name = "topics.name"};
}

/// Overwrites the parts of the request that the command line names.
Answer<void> apply_spec_options(const Invocation& line, kafka::AlterMirrorRequest& request) {
  const auto apply = [&](const char* option, std::vector<std::string>& patterns) {
    if (line.has(option)) patterns = line.all(option);
    std::erase(patterns, "");
  };
  apply("--topics", request.topic_patterns);
  apply("--exclude-topics", request.excluded_topic_patterns);
  apply("--groups", request.group_patterns);
  if (line.has("--acls") && line.has("--no-acls"))
    return problem(usage_problem("--no-acls", "--acls and --no-acls contradict each other"));
  request.copies_acls = (request.copies_acls || line.has("--acls")) && !line.has("--no-acls");
  if (const auto rate = line.text("--max-rate")) {
    CLI_LET(bytes, parse_rate(*rate, "--max-rate"));
    request.max_bytes_per_second = bytes;
  }
  return {};
}

/// Has every active node connect to the source. Returns the response of the last one.
Answer<kafka::AlterMirrorResponse> check_source(Context& context, kafka::AlterMirrorRequest request,
                                                std::vector<std::string>& notes) {
  CLI_LET(nodes, chosen_nodes(context));
  notes = nodes.notes;
  request.action = static_cast<std::int8_t>(MirrorAction::kCheckSource);
  request.timeout_ms = nodes.client->node_timeout_ms();
  kafka::AlterMirrorResponse found;
  for (const NodeId id : nodes.ids) {
    CLI_LET(node, nodes.client->advertised_node(nodes.cluster, id));
    CLI_TRY(check_has_mirrors(*node));
    request.inspects = id == nodes.ids.back();
    CLI_LET(response, node->ask<kafka::AlterMirrorResponse>([&](std::int16_t) { return request; }));
    if (response.error_code != kafka::KafkaError::kNone) {
      return problem(
          mirror_refusal(response, request.name,
                         fmt::format("node {} cannot use mirror '{}'", id.value(), request.name)));
    }
    if (id != nodes.ids.front() && response.source_cluster_id != found.source_cluster_id) {
      return problem({ExitCode::kFailed, "INCONSISTENT_CLUSTER_ID", request.name,
                      fmt::format("node {} reaches cluster {}, but node {} reaches cluster {}",
                                  id.value(), response.source_cluster_id, nodes.ids.front().value(),
                                  found.source_cluster_id),
                      fmt::format("put the same {}.properties on every node", request.name)});
    }
    found = std::move(response);
    if (!found.problems.empty()) break;
  }
  return found;
}

/// Returns whether the mirror has created `topics` within the command's timeout.
bool wait_for_copies(Context& context, const std::string& name,
                     const std::vector<std::string>& topics) {
  constexpr std::chrono::milliseconds kPollInterval{100};
  const Deadline deadline = std::chrono::steady_clock::now() + context.globals().timeout;
  for (;; std::this_thread::sleep_for(kPollInterval)) {
    if (const auto view = describe_mirrors(context, name)) {
      const MirrorView& mirror = view->mirrors.front();
      const auto exists = [&](const std::string& topic) {
        return std::ranges::binary_search(mirror.topics, topic, {}, &MirroredTopicView::name);
      };
      if (std::ranges::all_of(topics, exists)) return true;
      if (mirror.is_paused) return false;
    }
    if (std::chrono::steady_clock::now() >= deadline) return false;
  }
}

std::string describe_source_size(Context& context, const std::vector<std::int64_t>& topic_bytes) {
  if (std::ranges::min(topic_bytes) < 0)
    return "not all sizes are known; they need Describe on the source cluster, and a prompt "
           "response";
  const double total =
      std::min(std::accumulate(topic_bytes.begin(), topic_bytes.end(), 0.0), 0x1p62);
  std::string text = fmt::format("the topics have {}, which is stored here once for each replica",
                                 bytes_text(std::llround(total)));
  const auto nodes = chosen_nodes(context);
  if (!nodes) return text;
  const ReplicaSizes sizes =
      replica_sizes(*nodes->client, nodes->cluster, {nodes->ids.begin(), nodes->ids.end()});
  std::int64_t free_bytes = 0;
  for (const auto& [node, bytes] : sizes.usable) free_bytes += bytes;
  return fmt::format("{}; the nodes have {} free in total", text, bytes_text(free_bytes));
}

void add_source_notes(const kafka::AlterMirrorRequest& request,
                      const kafka::AlterMirrorResponse& source, bool is_dry,
                      std::vector<std::string>& notes) {
  for (const std::string& each : source.warnings) notes.push_back("warning: " + printable(each));
  MirrorView planned{.name = request.name,
                     .topic_patterns = request.topic_patterns,
                     .excluded_topic_patterns = request.excluded_topic_patterns};
  for (const auto& group : source.incomplete_groups)
    planned.groups.push_back({.group_id = group.group_id, .missing_topics = group.missing_topics});
  std::ranges::move(describe_missing_topics(planned, is_dry), std::back_inserter(notes));
}

/// `source` is what a check of the source has found.
Answer<Outcome> submit_spec(Context& context, kafka::AlterMirrorRequest request,
                            const kafka::AlterMirrorResponse& source, Outcome outcome) {
  const bool is_new = request.action == static_cast<std::int8_t>(MirrorAction::kCreate);
  const std::string verb = is_new ? "create" : "alter";
  const std::string done = is_new ? "created" : "altered";
  for (const std::string& each : source.problems) {
    outcome.errors.push_back({ExitCode::kFailed, "INVALID_CONFIG", request.name,
                              fmt::format("cannot {} mirror '{}': {}", verb, request.name, each),
                              ""});
  }
  if (!outcome.errors.empty()) return outcome;
  request.source_cluster_id = source.source_cluster_id;
  const bool is_dry = context.invocation().has("--dry-run");
  if (!is_dry) {
    CLI_TRY(alter_mirror(context, request, verb));
    if (!wait_for_copies(context, request.name, source.topics))
      outcome.notes.emplace_back("not all topics are created yet");
  }
  Json topics = Json::array();
  for (std::size_t i = 0; i < source.topics.size(); ++i) {
    const bool has_size = i < source.topic_bytes.size() && source.topic_bytes[i] >= 0;
    topics.push_back(
        {{"name", source.topics[i]}, {"bytes", has_size ? Json(source.topic_bytes[i]) : Json()}});
  }
  add_source_notes(request, source, is_dry, outcome.notes);
  if (topics.empty()) {
    outcome.notes.emplace_back(
        "no topic matches yet. A pattern has to match the whole name, and the source lists only "
        "topics that the mirror's user may describe");
  }
  if (!is_dry)
    outcome.notes.push_back(fmt::format(
        "{0} mirror '{1}'; millrace mirror status {1} shows its progress", done, request.name));
  outcome.items.push_back({{"name", request.name},
                           {"source_cluster_id", source.source_cluster_id},
                           {"topics", std::move(topics)},
                           {"result", is_dry ? "would " + verb : done}});
  return outcome;
}

Answer<Outcome> check_and_submit(Context& context, kafka::AlterMirrorRequest request) {
  Outcome outcome;
  CLI_LET(source, check_source(context, request, outcome.notes));
  if (!source.topic_bytes.empty())
    outcome.notes.push_back(describe_source_size(context, source.topic_bytes));
  return submit_spec(context, std::move(request), source, std::move(outcome));
}

Answer<Outcome> create_mirror(Context& context) {
  kafka::AlterMirrorRequest request = mirror_request(context, MirrorAction::kCreate);
  CLI_TRY(apply_spec_options(context.invocation(), request));
  return check_and_submit(context, std::move(request));
}

Answer<Outcome> update_mirror(Context& context) {
  kafka::AlterMirrorRequest request = mirror_request(context, MirrorAction::kUpdate);
  CLI_LET(view, describe_mirrors(context, request.name));
  const MirrorView& mirror = view.mirrors.front();
  request.topic_patterns = mirror.topic_patterns;
  request.excluded_topic_patterns = mirror.excluded_topic_patterns;
  request.group_patterns = mirror.group_patterns;
  request.copies_acls = mirror.copies_acls;
  request.max_bytes_per_second = mirror.max_bytes_per_second;
  const Invocation& line = context.invocation();
  CLI_TRY(apply_spec_options(line, request));
  for (const char* option : {"--topics", "--exclude-topics", "--groups", "--acls", "--dry-run"}) {
    if (line.has(option)) return check_and_submit(context, std::move(request));
  }
  if (!line.has("--max-rate") && !line.has("--no-acls")) {
    return problem(usage_problem(request.name, "no option says what to change",
                                 "millrace help mirror alter lists the options"));
  }
  // A change of the rate limit must not depend on the source.
  kafka::AlterMirrorResponse known;
  known.source_cluster_id = mirror.source_cluster_id;
  for (const MirroredTopicView& topic : mirror.topics) known.topics.push_back(topic.name);
  return submit_spec(context, std::move(request), known, {});
}

}  // namespace

Command mirror_create_command() {
  return {
      .path = "mirror create",
      .summary = "Start to copy topics from another cluster, at the same offsets",
      .details =
          "Every node needs MIRROR.properties, a Kafka client file with the address and the "
          "credentials of the source, in millrace.mirror.sources.dir. Every node tries it first. "
          "The topics are read-only until they are promoted. Topics that appear at the source "
          "later are copied too.",
      .argument = mirror_argument(),
      .options = mirror_spec_options(true),
      .shape = mirror_spec_shape(),
      .examples = {{"millrace mirror create old --topics 'orders.*' --groups '.*' --acls",
                    "copy from the cluster in old.properties"}},
      .answer = or_failed<create_mirror>,
  };
}

Command mirror_alter_command() {
  return {
      .path = "mirror alter",
      .summary = "Change what a mirror copies, or its rate limit",
      .details =
          "An option replaces the patterns of its kind, and an empty pattern removes them. A topic "
          "that no longer matches is still copied until you promote or delete it, but its "
          "partitions and settings no longer follow the source.",
      .argument = mirror_argument(),
      .options = mirror_spec_options(false),
      .shape = mirror_spec_shape(),
      .examples = {{"millrace mirror alter old --max-rate 20MB",
                    "leave bandwidth for the source's clients"}},
      .answer = or_failed<update_mirror>,
  };
}

}  // namespace millrace::cli
