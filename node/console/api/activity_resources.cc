#include <algorithm>

#include "controller/metadata/reassignment.h"
#include "node/console/api/replica_table.h"
#include "node/console/api/resources.h"

namespace millrace::node {
namespace {

Json node_ids_json(const std::vector<NodeId>& nodes) {
  Json ids = Json::array();
  for (const NodeId node : nodes) ids.push_back(node.value());
  return ids;
}

/// The share of the leader's log that the slowest added replica has; unknown without their reports.
Cell reassignment_percent(const TopicPartitionId& id, const controller::Partition& partition,
                          const ReplicaTable& reported) {
  const ReplicaReport* const leader = reported.find(id, partition.leader);
  if (leader == nullptr) return {};
  double share = 1;
  for (const NodeId node : controller::replicas_in(partition, partition.adding)) {
    const ReplicaReport* const added = reported.find(id, node);
    if (added == nullptr) return {};
    if (leader->log_end <= leader->log_start) continue;
    share = std::min(share, static_cast<double>(added->log_end - leader->log_start) /
                                static_cast<double>(leader->log_end - leader->log_start));
  }
  return number_if(true, std::floor(100 * std::max(share, 0.0)));
}

/// A mirrored topic, with the sum of what its leaders have reported.
struct MirroredRow {
  const controller::Topic* topic;
  const controller::MirroredTopic* mirrored;
  bool is_paused = false;
  MirroredTopicReport sum{};

  [[nodiscard]] bool is_stalled() const {
    return mirrored->follows_source() && !sum.problem.empty();
  }
  /// The names are those of `millrace mirror status`.
  [[nodiscard]] std::string_view state() const {
    if (mirrored->follows_source() && is_paused) return "paused";
    const bool is_copying = mirrored->state == controller::MirrorState::kCopying;
    return is_copying && is_stalled() ? "stalled" : controller::name_of(mirrored->state);
  }
  /// Without contact to the source, a lag of 0 is out of date.
  [[nodiscard]] Cell lag() const {
    const bool is_current =
        !is_paused && !is_stalled() && mirrored->state != controller::MirrorState::kFailed;
    return number_if(
        sum.known_partitions == mirrored->partitions.size() && (is_current || sum.lag > 0),
        sum.lag);
  }
};

std::vector<MirroredRow> mirrored_rows(const ApiCall& call) {
  std::map<std::string_view, MirroredTopicReport> sums;
  for (const auto& [node, collected] : call.reports) {
    if (!collected.report) continue;
    for (const MirrorReport& mirror : collected.report->mirrors) {
      for (const MirroredTopicReport& part : mirror.topics) {
        MirroredTopicReport& sum = sums[part.topic];
        sum.topic = part.topic;
        sum.known_partitions += part.known_partitions;
        sum.lag += part.lag;
        sum.behind_ms = std::max(sum.behind_ms, part.behind_ms);
        if (sum.problem.empty()) sum.problem = part.problem;
      }
    }
  }
  std::vector<MirroredRow> rows;
  for (const TopicIndex::Entry& entry : call.index.topics()) {
    const auto& mirrored = entry.topic->mirrored;
    if (!mirrored || !call.viewer.may_describe_topic(entry.topic->name)) continue;
    if (const controller::Mirror* const mirror = call.view.image->mirror(mirrored->mirror))
      rows.push_back({entry.topic, &*mirrored, mirror->is_paused, sums[entry.topic->name]});
  }
  return rows;
}

/// The problems of a mirror as a whole, except those that name a hidden topic.
Json mirror_problems_json(const ApiCall& call, const std::string& name) {
  constexpr std::string_view kTopicPrefix = "topic '";
  std::set<std::string_view> problems;
  for (const auto& [node, collected] : call.reports) {
    if (!collected.report) continue;
    for (const MirrorReport& mirror : collected.report->mirrors) {
      if (mirror.name == name) problems.insert(mirror.problems.begin(), mirror.problems.end());
    }
  }
  std::erase_if(problems, [&](std::string_view problem) {
    if (!problem.starts_with(kTopicPrefix)) return false;
    problem.remove_prefix(kTopicPrefix.size());
    return !call.viewer.may_describe_topic(problem.substr(0, problem.find('\'')));
  });
  return problems;
}

}  // namespace

Result<Json> render_reassignments(const ApiCall& call) {
  const std::vector<TopicIndex::PartitionOfTopic>& rows = call.index.reassigning();
  const ReplicaTable reported(call.reports);
  const auto id = [&](std::size_t row) {
    return TopicPartitionId{rows[row].first->id, rows[row].second};
  };
  const auto partition = [&](std::size_t row) -> const controller::Partition& {
    return rows[row].first->partitions[static_cast<std::size_t>(rows[row].second.value())];
  };
  const List list{
      rows.size(),
      {{"topic", [&](auto row) { return Cell(rows[row].first->name); }, true},
       {"partition", [&](auto row) { return number_if(true, rows[row].second.value()); }},
       {"size_bytes",
        [&](auto row) {
          const ReplicaReport* const leader = reported.find(id(row), partition(row).leader);
          return leader != nullptr ? number_if(true, leader->bytes) : Cell();
        }},
       {"percent",
        [&](auto row) { return reassignment_percent(id(row), partition(row), reported); }}},
      [&](std::size_t row) { return call.viewer.may_describe_topic(rows[row].first->name); },
      [&](std::size_t row, Json& item) {
        item["from"] = node_ids_json(controller::original_replicas(partition(row)));
        item["to"] = node_ids_json(controller::target_replicas(partition(row)));
      }};
  return page_of(list, call.query);
}

Result<Json> render_mirrors(const ApiCall& call) {
  const std::vector<MirroredRow> rows = mirrored_rows(call);
  const List list{rows.size(),
                  {{"topic", [&](auto row) { return Cell(rows[row].topic->name); }, true},
                   {"mirror", [&](auto row) { return Cell(rows[row].mirrored->mirror); }, true},
                   {"state", [&](auto row) { return Cell(rows[row].state()); }, true},
                   {"lag", [&](auto row) { return rows[row].lag(); }},
                   {"lag_ms",
                    [&](auto row) {
                      const MirroredRow& each = rows[row];
                      return number_if(each.topic->is_read_only() && !each.sum.topic.empty(),
                                       each.sum.behind_ms);
                    }},
                   {"problem", [&](auto row) {
                      const MirroredRow& each = rows[row];
                      const bool has_failed =
                          each.mirrored->state == controller::MirrorState::kFailed;
                      return text_if_any(has_failed ? each.mirrored->reason : each.sum.problem);
                    }}}};
  ASSIGN_OR_RETURN(Json page, page_of(list, call.query));
  Json& mirrors = page["mirrors"] = Json::array();
  for (const auto& [name, mirror] : *call.view.image->mirrors()) {
    mirrors.push_back({{"name", name},
                       {"source_cluster_id", mirror.source_cluster_id},
                       {"paused", mirror.is_paused},
                       {"problems", mirror_problems_json(call, name)}});
  }
  return page;
}

Result<Json> render_late_transactions(const ApiCall& call) {
  struct Row {
    const std::string& topic;
    PartitionIndex partition;
    ReplicaReport::LateTransaction late;
  };
  std::vector<Row> rows;
  for (const auto& [node, collected] : call.reports) {
    if (!collected.report) continue;
    for (const ReplicaReport& replica : collected.report->summary.faulty_replicas) {
      const controller::Topic* const topic = call.view.image->topic(replica.id.topic_id);
      if (replica.late_transaction && topic != nullptr &&
          call.viewer.may_describe_topic(topic->name))
        rows.push_back({topic->name, replica.id.partition, *replica.late_transaction});
    }
  }
  const List list{
      rows.size(),
      {{"topic", [&](auto row) { return Cell(rows[row].topic); }, true},
       {"partition", [&](auto row) { return number_if(true, rows[row].partition.value()); }},
       {"producer_id", [&](auto row) { return Cell(rows[row].late.producer.value()); }, true},
       {"first_offset", [&](auto row) { return Cell(rows[row].late.first_offset.value()); }},
       {"open_ms",
        [&](auto row) { return number_if(true, call.wall_now - rows[row].late.since); }}}};
  return page_of(list, call.query);
}

}  // namespace millrace::node
