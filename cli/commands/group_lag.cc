#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "cli/commands/commands.h"
#include "cli/commands/group_choice.h"
#include "cli/commands/group_lag_sum.h"
#include "cli/commands/group_view.h"
#include "cli/commands/quorum_view.h"
#include "cli/offline/machine.h"

namespace millrace::cli {
namespace {

PartitionLag lag_of(const GroupPartition& id, Offset committed, const GroupOffsets& ends,
                    const GroupTimes& unread, TimestampMs now) {
  PartitionLag lag{.id = id, .has_commit = committed >= Offset(0)};
  const auto end = ends.find(id);
  if (!lag.has_commit || end == ends.end()) return lag;
  lag.records = std::max<std::int64_t>(0, end->second - committed);
  const auto since = unread.find(id);
  if (lag.records == 0) {
    lag.seconds = 0;
  } else if (since != unread.end() && since->second >= TimestampMs(0)) {
    lag.seconds = std::max<std::int64_t>(0, now - since->second) / 1000;
  }
  return lag;
}

Answer<std::vector<PartitionLag>> lags_of_group(Client& client, const std::string& name) {
  const auto coordinator = coordinator_of(client, name);
  if (!coordinator) return problem(coordinator.error());
  const auto group = describe_group(*coordinator, name);
  if (!group) return problem(group.error());
  auto committed = committed_offsets(client, *coordinator, name);
  if (!committed) return problem(committed.error());
  // What a member reads and has not committed yet has a lag that nobody knows.
  for (const auto& member : group->members) {
    for (const auto& partition : assigned_partitions(member.member_assignment))
      committed->emplace(partition, kNoOffset);
  }
  std::vector<GroupPartition> partitions;
  partitions.reserve(committed->size());
  for (const auto& [partition, offset] : *committed) partitions.push_back(partition);
  const auto ends = offsets_at(client, partitions, {.kind = OffsetSpec::Kind::kEnd});
  if (!ends) return problem(ends.error());
  CLI_LET(starts, offsets_at(client, partitions, {.kind = OffsetSpec::Kind::kStart}));
  GroupOffsets behind;
  for (const auto& [partition, offset] : *committed) {
    const auto end = ends->find(partition);
    if (end != ends->end() && offset >= Offset(0) && offset < end->second)
      behind[partition] = std::max(offset, starts[partition]);
  }
  const auto unread = times_at(client, behind);
  if (!unread) return problem(unread.error());
  std::vector<PartitionLag> lags;
  for (const auto& [partition, offset] : *committed) {
    lags.push_back(lag_of(partition, offset, *ends, *unread, wall_now()));
    if (behind.contains(partition)) lags.back().deleted = behind[partition] - offset;
  }
  return lags;
}

Json group_json(const std::string& name, const std::vector<PartitionLag>& partitions,
                const GroupLag& sum) {
  Json rows = Json::array();
  for (const auto& partition : partitions) {
    rows.push_back({{"topic", partition.id.first},
                    {"partition", partition.id.second.value()},
                    {"lag", json_of(partition.records)},
                    {"lag_seconds", json_of(partition.seconds)}});
  }
  return {{"name", name},
          {"lag", json_of(sum.records)},
          {"lag_seconds", json_of(sum.seconds)},
          {"unknown_partitions", sum.unknown()},
          {"partitions", std::move(rows)}};
}

/// What the sum leaves out.
std::vector<std::string> left_out(const std::string& name, const GroupLag& sum, std::size_t all) {
  std::vector<std::string> lines;
  const auto add = [&](int count, const char* why) {
    if (count == 0) return;
    lines.push_back(fmt::format("{}: {} of {} partitions {} not counted: {}", name, count, all,
                                count == 1 ? "is" : "are", why));
  };
  add(sum.without_commit, "the group has committed no offset there");
  add(sum.without_end, "no leader tells where it ends");
  return lines;
}

/// Why the group is not within --max, or nothing. Partitions that members read without a commit do
/// not count: some programs never commit for a part of their topics.
std::optional<Problem> check_max(const std::string& name, const GroupLag& lag, bool has_partitions,
                                 std::int64_t max) {
  if (lag.records > max) {
    return Problem{
        ExitCode::kFailed, "LAG_TOO_LARGE", name,
        fmt::format("group {} has {} records left to read, more than {}", name, *lag.records, max),
        ""};
  }
  if (has_partitions && lag.records && lag.without_end == 0) return std::nullopt;
  return Problem{ExitCode::kFailed, "LAG_UNKNOWN", name,
                 fmt::format("the lag of group {} is not known", name),
                 "millrace group describe " + name +
                     " shows the partitions without a committed offset or an end"};
}

Outcome show_lag(Context& context) {
  auto client = context.client();
  if (!client) return Outcome::failed(client.error());
  const auto max = context.invocation().integer("--max");
  Outcome outcome;
  for (const auto& name : context.invocation().arguments()) {
    const auto partitions = lags_of_group(**client, name);
    if (!partitions) {
      outcome.errors.push_back(partitions.error());
      continue;
    }
    const auto lag = sum_of(*partitions);
    // Not every group reads topics: those of Kafka Connect only share out work.
    if (partitions->empty() && context.invocation().has("--all")) continue;
    if (max) {
      if (auto failed = check_max(name, lag, !partitions->empty(), *max))
        outcome.errors.push_back(std::move(*failed));
    }
    outcome.items.push_back(group_json(name, *partitions, lag));
    for (auto& line : left_out(name, lag, partitions->size()))
      outcome.table_footer.push_back(std::move(line));
    std::int64_t deleted = 0;
    for (const auto& each : *partitions) deleted += each.deleted;
    if (deleted > 0)
      outcome.table_footer.push_back(
          fmt::format("{}: {} unread records are deleted", name, deleted));
  }
  return outcome;
}

}  // namespace

Command group_lag_command() {
  return {
      .path = "group lag",
      .summary = "Show how far groups are behind, in records and in seconds",
      .details =
          "The seconds are the age of the oldest record that the group has not read. Partitions "
          "whose lag is not known are not counted; a line below the table says how many there are. "
          "With --max the exit code is 1 when a group has more left to read, when a partition with "
          "a committed offset has no leader, or when the group has committed no offset at all.",
      .argument = {.name = "GROUP", .text = "groups to show", .max = -1},
      .options = {all_groups_option(),
                  {.names = "--max",
                   .value = "RECORDS",
                   .text = "fail when a group has more than that left to read",
                   .kind = ValueKind::kInteger,
                   .max = INT64_MAX}},
      .shape = {.fields = {{"name", FieldType::kString, "id of the group"},
                           {"lag", FieldType::kInteger,
                            "records left to read; null when it is known for no partition", true},
                           {"lag_seconds", FieldType::kInteger, "age of the oldest of them", true},
                           {"unknown_partitions", FieldType::kInteger,
                            "partitions whose lag is not known and not in the sum"},
                           {"partitions",
                            FieldType::kObjects,
                            "by partition",
                            false,
                            {{"topic", FieldType::kString, "topic"},
                             {"partition", FieldType::kInteger, "partition"},
                             {"lag", FieldType::kInteger, "records left to read", true},
                             {"lag_seconds", FieldType::kInteger, "age of the oldest of them",
                              true}}}},
                .columns = {{"GROUP", "name"},
                            {"LAG", "lag"},
                            {"SECONDS", "lag_seconds"},
                            {"UNKNOWN", "unknown_partitions", true}},
                .name = "name"},
      .examples = {{"millrace group lag billing", "one group"},
                   {"millrace group lag billing --max 10000 || page-somebody",
                    "a check in a script"}},
      .answer = with_all_groups<show_lag>,
  };
}

}  // namespace millrace::cli
