#include "health/causes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <span>
#include <string_view>

namespace millrace::health {
namespace {

struct Phrase {
  std::string_view kind;
  std::string_view text;
};
/// The HealthReason kinds that show that a node is down, worst first, each with its wording in the
/// merged message.
constexpr std::array<Phrase, 3> kNodeDownPhrases{{{"voter_missing", "its vote is missing"},
                                                  {"node_unreachable", "it does not answer"},
                                                  {"broker_fenced", "it is fenced"}}};
/// The HealthReason kinds about partitions, worst first. In the merged message, each text follows a
/// count, as in "3 partitions without a leader".
constexpr std::array<Phrase, 5> kPartitionFaultPhrases{
    {{"no_leader", "without a leader"},
     {"log_offline", "with a log that the leader cannot use"},
     {"writes_refused", "refusing records with acks=all"},
     {"no_margin", "at min.insync.replicas"},
     {"under_replicated", "with a replica out of sync"}}};

template <std::size_t N>
const Phrase* find_phrase(const std::array<Phrase, N>& phrases, const std::string& kind) {
  const auto* const found = std::find_if(phrases.begin(), phrases.end(),
                                         [&](const auto& each) { return each.kind == kind; });
  return found == phrases.end() ? nullptr : found;
}

/// How many partitions have each fault.
using Counts = std::map<std::string, std::size_t>;

std::string text_of(const Counts& counts) {
  std::vector<std::string> parts;
  for (const auto& [kind, text] : kPartitionFaultPhrases) {
    const auto found = counts.find(std::string(kind));
    if (found == counts.end()) continue;
    const auto* const noun = !parts.empty()       ? ""
                             : found->second == 1 ? " partition"
                                                  : " partitions";
    parts.push_back(fmt::format("{}{} {}", found->second, noun, text));
  }
  return fmt::format("{}", fmt::join(parts, ", "));
}

struct DownNode {
  HealthReasons own;
  Counts affected_partitions;

  [[nodiscard]] HealthReason merged() const {
    if (own.size() == 1 && affected_partitions.empty()) return own.front();
    std::string kind;
    std::vector<std::string_view> signs;
    for (const auto& phrase : kNodeDownPhrases) {
      const bool is_reported = std::any_of(
          own.begin(), own.end(), [&](const auto& each) { return each.kind == phrase.kind; });
      if (!is_reported) continue;
      if (kind.empty()) kind = phrase.kind;
      signs.push_back(phrase.text);
    }
    auto message = fmt::format("{}: {}", own.front().subject, fmt::join(signs, ", "));
    if (!affected_partitions.empty()) message += fmt::format("; {}", text_of(affected_partitions));
    const std::string& advice = own.front().advice;
    message += "; " + (advice.empty() ? "start it, or see its log and /readyz" : advice);
    return {kind, own.front().subject, std::move(message)};
  }
};

/// Merges the reasons of several topics that have the same kind of fault into one reason, with the
/// total number of partitions. Used for faults that are not caused by a node that is down.
HealthReason merged(const HealthReasons& same_kind) {
  if (same_kind.size() == 1) return same_kind.front();
  const auto& kind = same_kind.front().kind;
  Counts counts;
  for (const auto& each : same_kind) counts[kind] += each.partitions;
  const auto subject = fmt::format("{} topics", same_kind.size());
  return {kind, subject, fmt::format("{}: {}", subject, text_of(counts))};
}

HealthReason merged_warnings(const HealthReasons& same_kind) {
  constexpr std::size_t kNamedSubjectsMax = 5;
  HealthReason line = same_kind.front();
  if (same_kind.size() == 1) return line;
  std::vector<std::string_view> subjects;
  for (const HealthReason& each : std::span(same_kind).subspan(1)) {
    if (subjects.size() <= kNamedSubjectsMax && std::ranges::count(subjects, each.subject) == 0)
      subjects.emplace_back(each.subject);
  }
  if (subjects.size() > kNamedSubjectsMax) subjects.back() = "and others";
  line.message +=
      fmt::format(" ({} more of this kind: {})", same_kind.size() - 1, fmt::join(subjects, ", "));
  return line;
}

}  // namespace

HealthReasons merge_by_cause(const HealthReasons& reasons) {
  std::map<NodeId, DownNode> down;
  for (const auto& reason : reasons) {
    if (find_phrase(kNodeDownPhrases, reason.kind) != nullptr)
      down[*reason.nodes.begin()].own.push_back(reason);
  }
  const bool lacks_quorum =
      std::ranges::count(reasons, "no_quorum_leader", &HealthReason::kind) > 0;
  HealthReasons causes;
  std::map<std::string, HealthReasons> others;
  for (const auto& reason : reasons) {
    if (find_phrase(kNodeDownPhrases, reason.kind) != nullptr) continue;
    if (lacks_quorum && reason.kind == "lease_expired") continue;  // only a consequence
    if (reason.kind == "writes_refused" && reason.subject == "quorum") {
      causes.insert(causes.begin(), reason);  // what clients notice
      continue;
    }
    if (find_phrase(kPartitionFaultPhrases, reason.kind) == nullptr) {
      causes.push_back(reason);
      continue;
    }
    bool is_reported = false;
    for (const NodeId node : reason.nodes) {
      const auto found = down.find(node);
      if (found == down.end()) continue;
      found->second.affected_partitions[reason.kind] += reason.partitions;
      is_reported = true;
    }
    if (!is_reported) others[reason.kind].push_back(reason);
  }
  for (const auto& [node, each] : down) causes.push_back(each.merged());
  for (const auto& phrase : kPartitionFaultPhrases) {
    if (const auto found = others.find(std::string(phrase.kind)); found != others.end())
      causes.push_back(merged(found->second));
  }
  return causes;
}

HealthReasons merge_by_kind(const HealthReasons& warnings) {
  std::map<std::string_view, HealthReasons> by_kind;
  for (const HealthReason& warning : warnings) by_kind[warning.kind].push_back(warning);
  HealthReasons lines;
  for (const HealthReason& warning : warnings) {
    if (const auto group = by_kind.extract(warning.kind))
      lines.push_back(merged_warnings(group.mapped()));
  }
  return lines;
}

}  // namespace millrace::health
