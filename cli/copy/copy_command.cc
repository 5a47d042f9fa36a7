#include <fmt/format.h>

#include <algorithm>
#include <ostream>

#include "cli/commands/commands.h"
#include "cli/commands/rights.h"
#include "cli/commands/topic_choice.h"
#include "cli/copy/copy_identity.h"
#include "cli/copy/topic_copy.h"
#include "cli/mirror/mirrored_topics.h"
#include "cli/offline/machine.h"
#include "cli/records/preflight.h"
#include "cli/records/selection_options.h"
#include "cli/text/moment.h"

namespace millrace::cli {
namespace {

Answer<void> check_copy_usage(const Invocation& invocation) {
  const auto& topics = invocation.arguments();
  if ((topics.size() == 2) == invocation.has("--to-origin"))
    return problem(usage_problem("TARGET", "give either TARGET or --to-origin"));
  if (topics.size() == 2 && topics[0] == topics[1])
    return problem(usage_problem("TARGET", "a topic cannot be copied to itself",
                                 "copy to another topic, and from there back"));
  if (invocation.text("--name") == "") return problem(usage_problem("--name", "--name is empty"));
  if (std::ranges::count(invocation.globals.properties, "transactional.id",
                         [](const auto& each) { return each.first; }) > 0)
    return problem(
        usage_problem("-X", "-X transactional.id does not go with topic copy", "--name sets it"));
  return {};
}

/// Sets the target, or the router for dead letters.
Answer<void> prepare_target(Context& context, Client& client, TopicCopy::Parts& parts) {
  if (context.invocation().has("--to-origin")) {
    parts.router.emplace(client, context.invocation().arguments().front(), parts.compression);
    return {};
  }
  const std::string& topic = context.invocation().arguments().back();
  CLI_TRY(check_topic_is_usable(context, topic, {}));
  CLI_TRY(check_topic_is_writable(client, topic, mirrored_topics(client)));
  CLI_LET(target,
          ImportTarget::look_up(context, topic, ImportTarget::Partitioning::kKeepIfCountsMatch));
  CLI_LET(monitor, TopicMonitor::create(client, topic));
  parts.target = std::move(target);
  parts.target_monitor = std::move(monitor);
  return {};
}

Answer<void> check_is_same_copy(const CopyIdentity& identity, const ProgressByPartition& progress) {
  if (progress.empty() || progress.begin()->second.plan.identity == identity.hash) return {};
  return problem(
      {ExitCode::kFailed, "OTHER_COPY", identity.name,
       fmt::format("the copy {} had other topics, or another search or range", identity.name),
       "choose another --name"});
}

/// Opening the transactions fences a running copy of this name, which a refused command must not.
Answer<std::unique_ptr<CopyTransactions>> open_transactions(Context& context,
                                                            const CopyIdentity& identity,
                                                            const TopicCopy::Parts& parts) {
  const Invocation& invocation = context.invocation();
  const std::string& source = invocation.arguments().front();
  if (invocation.has("--name")) {
    CLI_LET(progress, read_copy_progress(context.globals(), identity.name, source,
                                         parts.partition_count, ProgressRead::kLastCommit));
    CLI_TRY(check_is_same_copy(identity, progress));
  }
  // Each origin has its own limit for a batch.
  return CopyTransactions::open(
      context.globals(),
      {.topic = invocation.arguments().back(),
       .compression = invocation.text_or("--compression", "none"),
       .batch_bytes_max = parts.target ? parts.target->configs().max_message_bytes : -1,
       .has_lone_records = !parts.target,
       .transactional_id = identity.name},
      source);
}

/// Sets the progress and the plan, and makes the range begin where the last run has ended.
Answer<void> resume_copy(Context& context, const CopyIdentity& identity, Consumer::Options& range,
                         TopicCopy::Parts& parts) {
  // A dry run has not ended the transaction of a killed run, and would wait for its timeout.
  CLI_LET(progress, read_copy_progress(
                        context.globals(), identity.name, range.topic, parts.partition_count,
                        parts.transactions ? ProgressRead::kStable : ProgressRead::kLastCommit));
  CLI_TRY(check_is_same_copy(identity, progress));
  if (progress.empty()) CLI_TRY(check_earlier_copies(context, identity));
  parts.plan = progress.empty() ? CopyPlan{identity.hash, range.limit.time, parts.partition_count,
                                           range.limit.since}
                                : progress.begin()->second.plan;
  for (std::int32_t added = parts.plan.partition_count; added < parts.partition_count; ++added)
    range.resumed[added] = 0;
  for (const auto& [partition, each] : progress) range.resumed[partition] = each.first_pending();
  range.limit.time = parts.plan.until;
  range.limit.since = parts.plan.since;
  context.io().err << fmt::format(
      "{} the copy {}{}\n", progress.empty() ? "starting" : "continuing", identity.name,
      parts.plan.until ? ", of records before " + moment_text(*parts.plan.until) : "");
  parts.progress = std::move(progress);
  parts.limit = range.limit;
  return {};
}

/// The high watermarks. A run that read beyond them would send back again the dead letters that
/// have failed again, so every partition of the range needs one.
Answer<PartitionOffsets> current_ends(Client& client, const Consumer::Options& range,
                                      std::int32_t partition_count) {
  std::vector<GroupPartition> partitions;
  for (std::int32_t index = 0; index < partition_count; ++index) {
    if (range.partitions.empty() || std::ranges::contains(range.partitions, index))
      partitions.emplace_back(range.topic, PartitionIndex(index));
  }
  CLI_LET(offsets, offsets_at(client, partitions, {OffsetSpec::Kind::kEnd}));
  PartitionOffsets ends;
  for (const GroupPartition& partition : partitions) {
    if (!offsets.contains(partition)) return problem(no_offsets_of(partition));
    ends[partition.second.value()] = offsets[partition].value();
  }
  return ends;
}

Answer<Outcome> copy_topic(Context& context) {
  const Invocation& invocation = context.invocation();
  const std::string& source = invocation.arguments().front();
  CLI_TRY(check_copy_usage(invocation));
  CLI_LET(limit, chosen_read_limit(invocation));
  CLI_LET(range, chosen_range(context, limit));
  CLI_LET(selector, RecordSelector::create(context, RecordSelector::Skipping::kOnlySearched));
  CLI_LET(client, context.client());
  CLI_LET(identity, identity_of_copy(*client, invocation));
  CLI_LET(partition_count, count_partitions(context, source));
  CLI_TRY(
      check_topic_is_usable(context, source, {range.partitions.begin(), range.partitions.end()}));
  TopicCopy::Parts parts{
      .selector = std::move(selector),
      .partition_count = partition_count,
      .compression = compression_named(invocation.text_or("--compression", "none"))};
  CLI_TRY(prepare_target(context, *client, parts));
  if (invocation.has("--dry-run")) {
    CLI_TRY(check_transactional_id_is_visible(
        *client, identity.name, "cannot start the transactions of the copy " + identity.name));
  } else {
    CLI_LET(transactions, open_transactions(context, identity, parts));
    parts.transactions = std::move(transactions);
  }
  CLI_LET(ends, client->retry_during_failover(
                    [&] { return current_ends(*client, range, partition_count); }));
  CLI_TRY(resume_copy(context, identity, range, parts));
  if (!range.limit.time || range.limit.exits_at_end(wall_now())) range.ends = std::move(ends);
  range.quick_end = range.resolves_offsets = true;
  CLI_LET(monitor, monitor_of(context, source));
  CLI_LET(consumer, Consumer::open(context.globals(), range, std::move(monitor)));
  consumer->detect_partial_headers();
  parts.consumer = std::move(consumer);
  context.catch_interrupt();
  return TopicCopy(context, std::move(parts)).run();
}

std::vector<Option> copy_options() {
  std::vector<Option> options = selection_options();
  const std::vector<Option> own = {
      {.names = "--to-origin",
       .text = "instead of TARGET: send each dead letter to the topic and partition that its "
               "headers name",
       .kind = ValueKind::kFlag},
      {.names = "--name",
       .value = "NAME",
       .text = "the group and the transactional id that hold the progress; a new name copies from "
               "scratch. By default it is derived from the topics and the search"},
      new_timestamps_option(),
      compression_option(),
      {.names = "--dry-run", .text = "count the records, write nothing", .kind = ValueKind::kFlag}};
  for (const auto& more :
       {own, registry_options("search Avro, Protobuf and JSON Schema records as JSON")})
    options.insert(options.end(), more.begin(), more.end());
  return options;
}

}  // namespace

Command topic_copy_command() {
  return {
      .path = "topic copy",
      .summary = "Copy records to another topic, or dead letters back",
      .details =
          "Copies keys, values, headers and timestamps as they are, and keeps the partitions if "
          "both topics have as many. "
          "It writes in transactions together with its progress, so the same command continues "
          "after an interruption, and later copies only new "
          "records. Nothing is deleted from SOURCE. The exit code is 1 if a dead letter cannot go "
          "back, an open transaction holds back records, or records were deleted since the last "
          "run.",
      .argument = {.name = "SOURCE [TARGET]",
                   .text = "the topics to read and to write",
                   .min = 1,
                   .max = 2,
                   .is_topic = true},
      .options = copy_options(),
      .shape = {.fields = {{"topic", FieldType::kString, "the topic that was written"},
                           {"records", FieldType::kInteger, "committed by this run"},
                           {"result", FieldType::kString, "copied or would copy"}},
                .columns = {{"TOPIC", "topic"}, {"RECORDS", "records"}, {"RESULT", "result"}},
                .name = "topic"},
      .examples = {{"millrace topic copy orders orders-v2", "all records"},
                   {"millrace topic copy orders refunds --offset @-1d --grep '(?i)refund'",
                    "the result of a search"},
                   {"millrace topic copy dlq.jobs --to-origin --dry-run",
                    "where the dead letters would go"}},
      .answer = or_failed<copy_topic>,
  };
}

}  // namespace millrace::cli
