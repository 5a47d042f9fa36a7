#include <fmt/format.h>

#include <algorithm>
#include <cmath>

#include "cli/capacity/measured_workload.h"
#include "cli/capacity/plan_report.h"
#include "cli/commands/commands.h"
#include "cli/shipped_file.h"
#include "cli/text/duration.h"
#include "cli/text/quantity.h"

namespace millrace::cli {
namespace {

constexpr double kIngressMax = 1e11;
constexpr double kRetainedBytesMax = 1e18;
/// Real records shrank more in a zstd stream: Avro 2.2 times, JSON and logs 5 to 8 times.
constexpr double kDefaultReplicationCompression = 2;

/// Returns the value of a flag, which must be positive, or 0 if the flag is not given.
Answer<double> quantity_of(const Invocation& invocation, const std::string& flag,
                           std::optional<double> (*read)(std::string_view),
                           std::string_view example) {
  auto text = invocation.text(flag);
  if (!text) return 0.0;
  const bool is_rate = example.ends_with("/s") && text->ends_with("/s");
  const double value =
      read(std::string_view(*text).substr(0, text->size() - (is_rate ? 2 : 0))).value_or(0);
  if (value > 0 && value <= kRetainedBytesMax) return value;
  return problem(usage_problem(
      flag, fmt::format("{} {}: write an amount above 0 like {}", flag, *text, example)));
}

std::optional<double> read_seconds(std::string_view text) {
  const auto duration = read_duration(text);
  return duration ? std::optional(std::chrono::duration<double>(*duration).count()) : std::nullopt;
}

/// The workload from --ingress, --messages or --from-cluster, before compression and the other
/// flags are applied.
Answer<Workload> base_workload(Context& context, std::vector<std::string>& notes) {
  const auto& invocation = context.invocation();
  const bool measures = invocation.has("--from-cluster");
  const int ways =
      int{invocation.has("--ingress")} + int{invocation.has("--messages")} + int{measures};
  if (ways != 1 || invocation.has("--messages") != invocation.has("--size")) {
    return problem(usage_problem(
        "--ingress",
        "say how much is written: --ingress, --messages with --size, or --from-cluster",
        "for example --messages 50000/s --size 2KB"));
  }
  if (measures) {
    if (invocation.has("--compression"))
      return problem(usage_problem("--compression", "--from-cluster measures compressed bytes",
                                   "leave --compression out"));
    CLI_LET(window, parse_duration(invocation.text_or("--window", "24h"), "--window"));
    if (window < std::chrono::minutes(1))
      return problem(usage_problem("--window", "--window is shorter than 1m"));
    CLI_LET(measured, measure_workload(context, window, notes));
    if (measured.bytes_per_second >= 1) return measured;
    return problem(
        {ExitCode::kFailed, "NO_TRAFFIC", "--from-cluster",
         "the cluster shows less than a byte a second in the last " + duration_text(window),
         "give a longer --window, or --ingress; millrace topic size shows what you may see"});
  }
  CLI_LET(ingress, quantity_of(invocation, "--ingress", read_bytes, "100MB/s"));
  CLI_LET(messages, quantity_of(invocation, "--messages", read_decimal, "50000/s"));
  CLI_LET(size, quantity_of(invocation, "--size", read_bytes, "2KB or 500B"));
  const double rate = ingress + messages * size;
  return Workload{.bytes_per_second = rate, .retained_bytes = rate * 7 * 86'400};
}

Answer<double> compression_ratio_of(const Invocation& invocation, const std::string& flag,
                                    double fallback = 1) {
  if (!invocation.has(flag)) return fallback;
  CLI_LET(ratio, quantity_of(invocation, flag, read_decimal, "3.5"));
  if (ratio >= 1) return ratio;
  return problem(
      usage_problem(flag, flag + " is below 1", "write 4 where records shrink to a quarter"));
}

/// At most one of them is above 1.
struct CompressionRatios {
  double producers;
  double topic;
  double replication;
};

Answer<CompressionRatios> compression_ratios(const Invocation& invocation) {
  CLI_LET(producers, compression_ratio_of(invocation, "--compression"));
  CLI_LET(topic, compression_ratio_of(invocation, "--topic-compression"));
  const bool may_be_compressed = producers > 1 || topic > 1 || invocation.has("--from-cluster");
  CLI_LET(replication,
          compression_ratio_of(invocation, "--replication-compression",
                               may_be_compressed ? 1 : kDefaultReplicationCompression));
  if (int{producers > 1} + int{topic > 1} + int{replication > 1} <= 1)
    return CompressionRatios{producers, topic, replication};
  return problem(usage_problem(
      "--compression", "compressed batches do not shrink a second time",
      "give only one of --compression, --topic-compression and --replication-compression"));
}

/// Returns nothing if the flag is not given.
Answer<std::optional<std::int64_t>> size_at_least(const Invocation& invocation,
                                                  const std::string& flag, std::int64_t least,
                                                  std::string_view example) {
  if (!invocation.has(flag)) return std::nullopt;
  CLI_LET(bytes, quantity_of(invocation, flag, read_bytes, example));
  if (std::llround(bytes) >= least) return std::llround(bytes);
  return problem(usage_problem(flag, flag + " is below " + bytes_text(least), "check the unit"));
}

Answer<void> check_workload(const Workload& load) {
  if (load.peak_bytes_per_second < load.bytes_per_second)
    return problem(usage_problem("--peak", "--peak is below the mean rate"));
  if (load.cold_groups > load.consumer_groups)
    return problem(usage_problem("--cold-groups", "--cold-groups is above --consumer-groups",
                                 "--consumer-groups includes the cold groups"));
  if (load.bytes_per_second < 1 || load.peak_bytes_per_second > kIngressMax ||
      load.retained_bytes > kRetainedBytesMax)
    return problem(usage_problem("--ingress",
                                 "plans are for 1 B/s to 100 GB/s, and for at most 1,000,000 TB",
                                 "check the units"));
  return {};
}

Answer<Workload> planned_workload(Context& context, std::vector<std::string>& notes) {
  const auto& invocation = context.invocation();
  CLI_LET(peak, quantity_of(invocation, "--peak", read_bytes, "160MB/s"));
  CLI_LET(ratios, compression_ratios(invocation));
  CLI_LET(batch_bytes, size_at_least(invocation, "--batch-size", 1, "16KiB"));
  CLI_LET(seconds, quantity_of(invocation, "--retention", read_seconds, "24h or 7d"));
  CLI_LET(bytes, quantity_of(invocation, "--retention-bytes", read_bytes, "2TB"));
  CLI_LET(local_seconds, quantity_of(invocation, "--local-retention", read_seconds, "24h"));
  if (seconds > 0 && local_seconds > seconds)
    return problem(usage_problem("--local-retention", "--local-retention is above --retention"));
  CLI_LET(load, base_workload(context, notes));
  load.peak_bytes_per_second = peak > 0 ? peak : load.bytes_per_second;
  if (seconds > 0) load.retained_bytes = load.bytes_per_second * seconds;
  // The disks also hold the extra bytes of the peak hour, which matters if retention is short.
  const double peak_seconds = std::min(load.retained_bytes / load.bytes_per_second, 3600.0);
  load.retained_bytes += (load.peak_bytes_per_second - load.bytes_per_second) * peak_seconds;
  for (double* amount : {&load.bytes_per_second, &load.peak_bytes_per_second, &load.retained_bytes})
    *amount /= ratios.producers * ratios.topic;
  if (batch_bytes) load.batch_bytes = static_cast<double>(*batch_bytes);
  load.batch_bytes /= ratios.topic;
  load.topic_compression = ratios.topic;
  load.replication_compression = ratios.replication;
  if (bytes > 0) load.retained_bytes = seconds > 0 ? std::min(bytes, load.retained_bytes) : bytes;
  if (const auto groups = invocation.integer("--consumer-groups"))
    load.consumer_groups = static_cast<double>(*groups);
  load.cold_groups = static_cast<double>(invocation.integer("--cold-groups").value_or(0));
  load.replication =
      static_cast<int>(invocation.integer("--replication-factor").value_or(load.replication));
  load.partitions = invocation.integer("--partitions").value_or(load.partitions);
  load.follower_fetch = invocation.has("--follower-fetch");
  load.is_tiered = invocation.has("--tiered") || local_seconds > 0;
  load.local_retention_seconds = local_seconds;
  CLI_TRY(check_workload(load));
  return load;
}

Answer<Outcome> show_plan(Context& context) {
  const auto& invocation = context.invocation();
  CLI_LET(prices, load_prices(invocation.text("--prices")));
  CLI_LET(rebuild_seconds, quantity_of(invocation, "--rebuild-within", read_seconds, "12h"));
  CLI_LET(journal_bytes, size_at_least(invocation, "--journal-bytes", 1 << 20, "128MiB"));
  const PlanChoices choices{
      invocation.text("--instance"),
      invocation.integer("--nodes-per-az"),
      invocation.integer("--volume-gib"),
      invocation.integer("--volume-mibps"),
      1 - static_cast<double>(invocation.integer("--headroom").value_or(20)) / 100,
      rebuild_seconds,
      invocation.integer("--volume-iops"),
      journal_bytes};
  if (choices.instance && !prices.instances.contains(*choices.instance)) {
    return problem(usage_problem(
        "--instance", fmt::format("the prices have no instance type '{}'", *choices.instance),
        "millrace capacity prices prints them: add it, and give the file with --prices"));
  }
  std::vector<std::string> notes;
  CLI_LET(load, planned_workload(context, notes));
  if (load.is_tiered && !prices.s3) {
    CLI_LET(built_in, load_prices({}));
    prices.s3 = built_in.s3;
    notes.push_back(fmt::format("warning: the file has no S3 prices, so those of {} in {} apply",
                                built_in.date, built_in.region));
  }
  Outcome outcome = plan_report(load, plan_capacity(load, choices, prices), prices);
  outcome.notes.insert(outcome.notes.begin(), notes.begin(), notes.end());
  return outcome;
}

Option count_option(const char* name, const char* text, const char* fallback, long long min,
                    long long max) {
  return {.names = name,
          .value = "N",
          .text = text,
          .kind = ValueKind::kInteger,
          .fallback = fallback,
          .min = min,
          .max = max};
}

std::vector<Option> plan_options() {
  return {
      {.names = "--ingress",
       .value = "RATE",
       .text = "what producers write on average, such as 100MB/s"},
      {.names = "--messages",
       .value = "RATE",
       .text = "instead of --ingress: records per second, such as 50000/s"},
      {.names = "--size",
       .value = "SIZE",
       .text = "with --messages: size of one record, such as 2KB"},
      {.names = "--from-cluster",
       .text = "instead of --ingress: measure rate, retention, groups, partitions and replicas of "
               "a running cluster",
       .kind = ValueKind::kFlag},
      {.names = "--window",
       .value = "DURATION",
       .text = "with --from-cluster: the period over which the rate is averaged",
       .kind = ValueKind::kDuration,
       .fallback = "24h"},
      {.names = "--peak",
       .value = "RATE",
       .text = "what producers write in the busiest hour",
       .fallback = "the mean"},
      {.names = "--compression",
       .value = "RATIO",
       .text = "compression ratio of the producers",
       .fallback = "1"},
      {.names = "--topic-compression",
       .value = "RATIO",
       .text = "instead of --compression: ratio of the topics' compression.type",
       .fallback = "1"},
      {.names = "--replication-compression",
       .value = "RATIO",
       .text = "compression ratio of replication between zones, and in the bucket",
       .fallback = "2; 1 with other compression or --from-cluster"},
      {.names = "--batch-size",
       .value = "SIZE",
       .text = "mean size of a batch as producers send it, after --compression; many producers "
               "with keys send about one record in each",
       .fallback = "16KiB"},
      {.names = "--retention",
       .value = "DURATION",
       .text = "how long records are kept",
       .fallback = "7d"},
      {.names = "--retention-bytes",
       .value = "SIZE",
       .text = "total bytes retained, before replication"},
      {.names = "--tiered",
       .text = "all topics are also stored in S3, for backups",
       .kind = ValueKind::kFlag},
      {.names = "--local-retention",
       .value = "DURATION",
       .text = "how long records stay on the volumes; implies --tiered"},
      count_option("--consumer-groups", "groups that read everything", "1", 0, 1000),
      count_option("--cold-groups", "how many of those groups lag so far that they read from disk",
                   "0", 0, 1000),
      {.names = "--follower-fetch",
       .text = "consumers read in their own zone, by client.rack or millrace.client.racks",
       .kind = ValueKind::kFlag},
      count_option("-r,--replication-factor", "replicas of each partition", "3", 1, 9),
      count_option("--partitions",
                   "partitions of all topics; each replica needs up to one extra segment, and IOPS "
                   "for checkpoints",
                   "0", 0, 1'000'000),
      count_option("--headroom", "percent of each limit that stays unused at the peak", "20", 0,
                   90),
      {.names = "--rebuild-within",
       .value = "DURATION",
       .text = "how long it may take to replicate a lost volume again, under the mean load"},
      {.names = "--instance",
       .value = "TYPE",
       .text = "instance type",
       .fallback = "the cheapest that fits"},
      count_option("--nodes-per-az", "nodes in each of the three zones", "the cheapest that fits",
                   1, kNodesPerZoneMax),
      count_option("--volume-gib", "size of each volume", "as needed", 1, 1'000'000),
      count_option("--volume-mibps", "throughput of each volume", "as needed", 125, 100'000),
      count_option("--volume-iops", "IOPS of each volume", "as needed", kIncludedIops, 1'000'000),
      {.names = "--journal-bytes",
       .value = "SIZE",
       .text = "millrace.journal.bytes of the nodes",
       .fallback = "as an AWS stack sets it"},
      {.names = "--prices",
       .value = "FILE",
       .text = "prices and instance types instead of those of millrace capacity prices"},
  };
}

std::vector<Problem> print_prices(Context& context) {
  context.io().out << shipped_file("aws/prices.properties");
  return {};
}

}  // namespace

Command capacity_plan_command() {
  return {
      .path = "capacity plan",
      .summary = "Estimate nodes, disks, network and monthly cost on AWS",
      .details =
          "Plans for three zones, so that the peak takes at most 80 % of what disks, network and "
          "processors "
          "sustain, also while a zone is lost. Exits with 1 when the workload does not fit. Only "
          "--from-cluster connects to a cluster.",
      .options = plan_options(),
      .shape = plan_shape(),
      .examples = {{"millrace capacity plan --messages 50000/s --size 2KB --retention 3d "
                    "--consumer-groups 3",
                    "a new cluster"},
                   {"millrace capacity plan --from-cluster --instance m7g.large --nodes-per-az 1",
                    "are these three nodes enough for their load?"}},
      .answer = or_failed<show_plan>,
  };
}

Command capacity_prices_command() {
  return {
      .path = "capacity prices",
      .summary = "Print the prices and instance types that plans use",
      .details =
          "List prices of one region and date. Edit a copy for your region or discounts, and give "
          "it to capacity plan with --prices.",
      .examples = {{"millrace capacity prices > prices.properties", "a file to edit"}},
      .stream = print_prices,
      .refused_formats = formats_but_table(),
  };
}

}  // namespace millrace::cli
