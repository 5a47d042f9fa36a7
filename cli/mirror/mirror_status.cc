#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>

#include "cli/commands/commands.h"
#include "cli/mirror/mirror_view.h"
#include "cli/output/table.h"

namespace millrace::cli {
namespace {

/// The footer names at most this many groups that are not equal.
constexpr std::size_t kListedGroupsMax = 50;

Json known_or_null(std::int64_t value) {
  return value < 0 ? Json() : Json(value);
}

Json text_or_null(const std::string& text) {
  return text.empty() ? Json() : Json(text);
}

Json objects_of(const char* field, const std::vector<std::string>& values) {
  Json objects = Json::array();
  for (const std::string& value : values) objects.push_back({{field, value}});
  return objects;
}

/// Returns the sentence that best explains the state of the topic, or an empty one.
std::string topic_detail(const MirroredTopicView& topic) {
  if (topic.state == "promoted") return describe_uncopied_records(topic);
  if (topic.state == "failed")
    return topic.reason + "; delete the topic, or promote it with --force";
  for (const auto& partition : topic.partitions) {
    if (!partition.problem.empty())
      return fmt::format("partition {}: {}", partition.partition_index.value(), partition.problem);
  }
  if (std::ssize(topic.partitions) < topic.partition_count)
    return fmt::format("{} partitions have no leader that responds",
                       topic.partition_count - std::ssize(topic.partitions));
  for (const auto& partition : topic.partitions) {
    if (!partition.waits_for.empty())
      return fmt::format("partition {} waits for {}", partition.partition_index.value(),
                         partition.waits_for);
  }
  if (!topic.reason.empty()) return "the last promotion was cancelled: " + topic.reason;
  return topic.may_lack_tombstones ? "it may lack tombstones; a promotion needs --accept-loss" : "";
}

/// The totals of a topic's partitions.
struct CopyTotals {
  bool is_known = false;
  bool is_stalled = false;
  std::int64_t lag = 0;
  std::int64_t source_offsets = 0;
  std::int64_t behind_ms = 0;
  std::int64_t gained_per_second = 0;

  explicit CopyTotals(const MirroredTopicView& topic)
      : is_known(std::ssize(topic.partitions) == topic.partition_count) {
    for (const auto& partition : topic.partitions) {
      is_known = is_known && partition.lag >= 0;
      is_stalled = is_stalled || !partition.problem.empty();
      lag += partition.lag;
      source_offsets += partition.source_end - std::max(partition.source_start, Offset(0));
      behind_ms = std::max(behind_ms, partition.behind_ms);
      if (partition.problem.empty())
        gained_per_second += partition.copied_per_second - partition.written_per_second;
    }
  }

  /// Rounded down, so that 100 means that nothing is missing.
  [[nodiscard]] std::int64_t percent() const {
    if (lag == 0) return 100;
    const double share = static_cast<double>(source_offsets - lag) /
                         static_cast<double>(std::max(source_offsets, lag));
    return std::clamp<std::int64_t>(static_cast<std::int64_t>(100 * share), 0, 99);
  }
  [[nodiscard]] Json seconds_left() const {
    if (!is_known || (lag > 0 && gained_per_second <= 0)) return {};
    return lag == 0 ? 0 : (lag + gained_per_second - 1) / gained_per_second;
  }
};

Json mirrored_topic_item(const MirrorView& mirror, const MirroredTopicView& topic) {
  const CopyTotals totals(topic);
  const bool is_copying = topic.state == "copying" || topic.state == "promoting";
  std::string state = topic.state;
  if (state == "copying" && totals.is_stalled) state = "stalled";
  if (is_copying && mirror.is_paused) state = "paused";
  // Otherwise the source may have more records than the leaders have seen.
  const bool is_current =
      !mirror.is_paused && !totals.is_stalled && (is_copying || state == "promoted");
  Json partitions = Json::array();
  for (const auto& partition : topic.partitions) {
    partitions.push_back({{"partition", partition.partition_index.value()},
                          {"copied_end", known_or_null(partition.copied_end.value())},
                          {"source_end", known_or_null(partition.source_end.value())},
                          {"lag", known_or_null(partition.lag)},
                          {"problem", text_or_null(partition.problem)}});
  }
  return {{"name", topic.name},
          {"state", state},
          {"partition_count", topic.partition_count},
          {"lag", totals.is_known && (is_current || totals.lag > 0) ? Json(totals.lag) : Json()},
          {"lag_seconds", topic.state == "promoted" ? Json() : Json(totals.behind_ms / 1'000)},
          {"percent", totals.is_known && is_current ? Json(totals.percent()) : Json()},
          {"seconds_left", is_copying && is_current ? totals.seconds_left() : Json()},
          {"detail", text_or_null(topic_detail(topic))},
          {"partitions", std::move(partitions)}};
}

void add_group_lines(const MirrorView& mirror, std::vector<std::string>& lines) {
  if (mirror.group_patterns.empty() || mirror.is_paused) return;
  std::map<std::string, std::size_t> counts;
  for (const auto& group : mirror.groups) ++counts[group.state];
  std::string summary;
  for (const auto& [state, count] : counts)
    summary += fmt::format("{}{} {}", summary.empty() ? "" : ", ", count, state);
  if (mirror.groups_metadata_end == kNoOffset)
    summary += summary.empty() ? "no current comparison" : "; not all are compared";
  lines.push_back("groups: " + (summary.empty() ? "none has offsets in these topics" : summary));
  std::size_t listed = 0;
  for (const auto& group : mirror.groups) {
    if (group.state != "equal" && listed++ < kListedGroupsMax)
      lines.push_back(
          fmt::format("  {}: {}, {}", printable(group.group_id), group.state, group.detail));
  }
  std::ranges::move(describe_missing_topics(mirror), std::back_inserter(lines));
}

Answer<Outcome> show_mirror_status(Context& context) {
  CLI_LET(view, describe_mirrors(context, context.invocation().arguments().front()));
  const MirrorView& mirror = view.mirrors.front();
  Json topics = Json::array();
  for (const MirroredTopicView& topic : mirror.topics)
    topics.push_back(mirrored_topic_item(mirror, topic));
  Json groups = Json::array();
  for (const auto& group : mirror.groups)
    groups.push_back({{"id", group.group_id},
                      {"state", group.state},
                      {"detail", text_or_null(group.detail)},
                      {"missing_topics", objects_of("name", group.missing_topics)}});

  Outcome outcome;
  outcome.notes = view.notes;
  if (mirror.is_paused) outcome.table_footer.emplace_back("the mirror is paused");
  add_group_lines(mirror, outcome.table_footer);
  const bool has_promoted =
      std::ranges::count(mirror.topics, "promoted", &MirroredTopicView::state) > 0;
  const char* const followed =
      has_promoted ? "; only those on read-only topics still follow the source" : "";
  if (mirror.copies_acls)
    outcome.table_footer.push_back(fmt::format("ACLs: {} copied{}", mirror.copied_acls,
                                               mirror.are_acls_paused ? ", paused" : followed));
  for (const std::string& each : mirror.problems)
    outcome.table_footer.push_back("problem: " + printable(each));
  for (const std::string& each : mirror.warnings)
    outcome.table_footer.push_back("warning: " + printable(each));
  outcome.items.push_back({{"name", mirror.name},
                           {"paused", mirror.is_paused},
                           {"topics", std::move(topics)},
                           {"groups", std::move(groups)},
                           {"copied_acls", mirror.copied_acls},
                           {"acls_paused", mirror.are_acls_paused},
                           {"problems", objects_of("message", mirror.problems)},
                           {"warnings", objects_of("message", mirror.warnings)}});
  return outcome;
}

Answer<Outcome> list_mirrors(Context& context) {
  CLI_LET(view, describe_mirrors(context, std::nullopt));
  const auto joined = [](const std::vector<std::string>& patterns) {
    return text_or_null(fmt::format("{}", fmt::join(patterns, "|")));
  };
  Outcome outcome;
  outcome.notes = view.notes;
  for (const MirrorView& mirror : view.mirrors) {
    const char* const acls = mirror.are_acls_paused ? "paused" : "yes";
    outcome.items.push_back(
        {{"name", mirror.name},
         {"source_cluster_id", mirror.source_cluster_id},
         {"paused", mirror.is_paused},
         {"topic_count", mirror.topics.size()},
         {"promoted_count",
          std::ranges::count(mirror.topics, "promoted", &MirroredTopicView::state)},
         {"topics", joined(mirror.topic_patterns)},
         {"excluded_topics", joined(mirror.excluded_topic_patterns)},
         {"groups", joined(mirror.group_patterns)},
         {"acls", mirror.copies_acls ? acls : "no"},
         {"max_bytes_per_second",
          mirror.max_bytes_per_second > 0 ? Json(mirror.max_bytes_per_second) : Json()}});
  }
  return outcome;
}

std::vector<Field> mirrored_topic_fields() {
  return {{"name", FieldType::kString, "name of the topic"},
          {"state", FieldType::kString,
           "copying, stalled, paused, promoting, forcing, promoted or failed"},
          {"partition_count", FieldType::kInteger, "partitions that the mirror has created"},
          {"lag", FieldType::kInteger,
           "offsets that the source has and the copy lacks; while nothing is copied, those last "
           "seen, or null",
           true},
          {"lag_seconds", FieldType::kInteger, "since the copy last had all records of the source",
           true},
          {"percent", FieldType::kInteger, "copied share of the offsets that the source still has",
           true},
          {"seconds_left", FieldType::kInteger,
           "estimate until the lag is 0; null if it does not shrink", true},
          {"detail", FieldType::kString, "what is wrong, or what a promotion waits for", true},
          {"partitions",
           FieldType::kObjects,
           "those whose leader has responded",
           false,
           {{"partition", FieldType::kInteger, "number of the partition"},
            {"copied_end", FieldType::kInteger, "offset after the last committed copy", true},
            {"source_end", FieldType::kInteger, "end offset at the source, as last seen", true},
            {"lag", FieldType::kInteger, "offsets that the source has and the copy lacks", true},
            {"problem", FieldType::kString, "why nothing is being copied", true}}}};
}

}  // namespace

Command mirror_status_command() {
  return {
      .path = "mirror status",
      .summary = "Show the state and the lag of a mirror's topics and groups",
      .details =
          "A group is equal if it has no members at the source and the same offsets here: its "
          "consumers can move. It is active while it has members, an open transaction or changing "
          "offsets at the source, behind while it has read records that are not copied, incomplete "
          "while it needs a topic that is not copied, moved once it has members or commits here, "
          "and diverged if it has also gone on at the source. Groups are compared about every 5 s.",
      .argument = mirror_argument(),
      .shape = {.fields = {{"name", FieldType::kString, "name of the mirror"},
                           {"paused", FieldType::kBoolean, "whether it is paused"},
                           {"topics", FieldType::kObjects, "its topics", false,
                            mirrored_topic_fields()},
                           {"groups",
                            FieldType::kObjects,
                            "groups with offsets in these topics",
                            false,
                            {{"id", FieldType::kString, "id of the group"},
                             {"state", FieldType::kString,
                              "equal, active, behind, incomplete, moved, diverged or error"},
                             {"detail", FieldType::kString, "why it is not equal", true},
                             {"missing_topics",
                              FieldType::kObjects,
                              "that it needs and no mirror copies",
                              false,
                              {{"name", FieldType::kString, "name of the topic"}}}}},
                           {"copied_acls", FieldType::kInteger, "ACLs that the mirror has created"},
                           {"acls_paused", FieldType::kBoolean,
                            "whether mirror pause --acls is in effect"},
                           {"problems",
                            FieldType::kObjects,
                            "with topics, settings, ACLs or groups",
                            false,
                            {{"message", FieldType::kString, "the cause, and what to do"}}},
                           {"warnings",
                            FieldType::kObjects,
                            "about settings that are not copied",
                            false,
                            {{"message", FieldType::kString, "the setting, and the cause"}}}},
                .columns = {{"TOPIC", "topics.name"},
                            {"STATE", "topics.state"},
                            {"PARTITIONS", "topics.partition_count"},
                            {"LAG", "topics.lag"},
                            {"LAG-SECONDS", "topics.lag_seconds"},
                            {"PERCENT", "topics.percent"},
                            {"SECONDS-LEFT", "topics.seconds_left"},
                            {"DETAIL", "topics.detail"}},
                .rows = "topics",
                .name = "topics.name"},
      .examples = {{"millrace mirror status old", "has the copy caught up?"}},
      .answer = or_failed<show_mirror_status>,
  };
}

Command mirror_list_command() {
  return {
      .path = "mirror list",
      .summary = "List the mirrors and what they copy",
      .details = "With -o wide it also shows the patterns and the rate limit of each mirror.",
      .shape =
          {.fields = {{"name", FieldType::kString, "name of the mirror"},
                      {"source_cluster_id", FieldType::kString, "id of the source cluster"},
                      {"paused", FieldType::kBoolean, "whether it is paused"},
                      {"topic_count", FieldType::kInteger, "topics that it has created"},
                      {"promoted_count", FieldType::kInteger, "those of them that are promoted"},
                      {"topics", FieldType::kString, "patterns of topics, joined by |", true},
                      {"excluded_topics", FieldType::kString, "patterns of excluded topics", true},
                      {"groups", FieldType::kString, "patterns of groups", true},
                      {"acls", FieldType::kString, "whether it copies ACLs: yes, no or paused"},
                      {"max_bytes_per_second", FieldType::kInteger, "limit for each node", true}},
           .columns = {{"MIRROR", "name"},
                       {"SOURCE", "source_cluster_id"},
                       {"PAUSED", "paused"},
                       {"TOPICS", "topic_count"},
                       {"PROMOTED", "promoted_count"},
                       {"TOPIC-PATTERNS", "topics", true},
                       {"EXCLUDED", "excluded_topics", true},
                       {"GROUP-PATTERNS", "groups", true},
                       {"ACLS", "acls", true},
                       {"MAX-RATE", "max_bytes_per_second", true}},
           .name = "name"},
      .examples = {{"millrace mirror list -o wide", "with their patterns"}},
      .answer = or_failed<list_mirrors>,
  };
}

}  // namespace millrace::cli
