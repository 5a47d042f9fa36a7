#include "node/metrics/capacity_metrics.h"

#include <algorithm>
#include <limits>

#include "node/metrics/disk_forecast.h"

namespace millrace::node {
namespace {

void add_disk(MetricsText& text, const NodeSample& sample) {
  text.gauge("kafka_log_logmanager_offlinelogdirectorycount", "Offline log directories.",
             number(sample.is_log_directory_offline));
  text.gauge("millrace_disk_full", "1 while the node refuses records for lack of space.",
             number(sample.is_disk_full));
  text.gauge("millrace_disk_total_bytes", "Size of the log directory's file system.",
             number(sample.disk.total_bytes));
  text.gauge("millrace_disk_free_bytes", "Free space for this process.",
             number(sample.disk.free_bytes));
  text.counter("kafka_server_kafkaserver_linux_disk_read_bytes",
               "Bytes that this process has read from disks.",
               number(sample.disk_traffic.read_bytes));
  text.counter("kafka_server_kafkaserver_linux_disk_write_bytes",
               "Bytes that this process has written to disks.",
               number(sample.disk_traffic.written_bytes));
  text.counter("millrace_commit_rounds_total", "Rounds that made appends durable.",
               number(sample.writer.rounds));
  text.counter("millrace_commit_rounds_journal_total",
               "Commit rounds that went through the journal.",
               number(sample.writer.journal_rounds));
  text.counter("millrace_journal_bytes_total", "Bytes written to the journal.",
               number(sample.writer.journal_bytes));
  text.counter("millrace_log_bytes_written_total", "Bytes written to segments.",
               number(sample.writer.bytes_written));
  text.counter("millrace_checkpoints_total", "Checkpoints, which free the journal.",
               number(sample.writer.checkpoints));
}

double seconds_until_full(const NodeSample& sample) {
  DiskForecast forecast;
  for (const auto& shard : sample.shards) {
    for (const auto& each : shard.partitions) forecast.add(each);
  }
  return forecast.seconds_until_full(sample.disk.free_bytes);
}

/// Over the replicas of one topic on this node.
struct TopicRetention {
  std::uint64_t bytes = 0;
  std::uint64_t largest_bytes = 0;
  double shortest_seconds = std::numeric_limits<double>::max();
  const broker::RetentionStats* limits = nullptr;
};

std::map<std::string, TopicRetention> retention_by_topic(const NodeSample& sample) {
  std::map<std::string, TopicRetention> topics;
  for (const auto& shard : sample.shards) {
    for (const auto& each : shard.partitions) {
      TopicRetention& topic = topics[each.topic];
      topic.bytes += each.bytes;
      topic.largest_bytes = std::max(topic.largest_bytes, each.bytes);
      topic.limits = &each.retention;
      if (each.retention.oldest < TimestampMs(0)) continue;
      const double age = number(sample.now.wall - each.retention.oldest) / 1000;
      topic.shortest_seconds = std::clamp(age, 0.0, topic.shortest_seconds);
    }
  }
  return topics;
}

void add_retention(MetricsText& text, const NodeSample& sample) {
  std::uint64_t bytes = 0;
  for (const auto& [name, topic] : retention_by_topic(sample)) {
    const MetricsText::Labels labels = {{"topic", name}};
    const std::string prefix = "millrace_topic_retention_";
    bytes += topic.bytes;
    text.gauge("millrace_topic_log_bytes", "Bytes of the topic on this node.", number(topic.bytes),
               labels);
    text.gauge(prefix + "actual_bytes", "Bytes of the topic's largest partition on this node.",
               number(topic.largest_bytes), labels);
    if (topic.shortest_seconds < std::numeric_limits<double>::max()) {
      text.gauge(
          prefix + "actual_seconds",
          "Age of the oldest record, in the partition on this node with the shortest history.",
          topic.shortest_seconds, labels);
    }
    if (const auto ms = topic.limits->limit_ms; ms >= 0)
      text.gauge(prefix + "limit_seconds", "retention.ms.", number(ms) / 1000, labels);
    if (const auto most = topic.limits->limit_bytes; most >= 0)
      text.gauge(prefix + "limit_bytes", "retention.bytes.", number(most), labels);
  }
  text.gauge("millrace_disk_log_bytes", "Bytes of all partitions on this node.", number(bytes));
  text.gauge("millrace_disk_time_to_full_seconds",
             "Seconds until the logs fill the disk at their present rates; +Inf where retention "
             "stops them first.",
             seconds_until_full(sample));
}

void add_load(MetricsText& text, const NodeSample& sample) {
  const double busy = std::min(sample.rates.loop_cpu_seconds, 1.0);
  // The same loops do the work of both of Kafka's pools.
  for (const char* name : {"kafka_network_socketserver_networkprocessoravgidle_percent",
                           "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent"}) {
    text.gauge(name, "Share of the time in which the event loops use no processor, 0 to 1.",
               1 - busy);
  }
  const auto add = [&](const char* resource, double used, std::int64_t limit) {
    if (limit <= 0) return;
    text.gauge("millrace_capacity_used_ratio", "Share of what the resource can sustain.",
               used / number(limit), {{"resource", resource}});
  };
  text.counter("millrace_console_loop_cpu_seconds_total",
               "CPU time that the event loops have spent on figures for the console.",
               sample.console_cpu_seconds);
  add("loops", busy, 1);
  add("disk", sample.rates.disk_bytes, sample.disk_bytes_per_second_max);
  add("network_in", sample.rates.network_in_bytes, sample.network_bytes_per_second_max);
  add("network_out", sample.rates.network_out_bytes, sample.network_bytes_per_second_max);
  text.gauge("millrace_append_gather_interval_seconds",
             "Longest wait of small appends for others, while CPU or disk operations are short.",
             std::chrono::duration<double>(sample.append_gather_interval).count());
  text.counter(
      "millrace_disk_read_throttle_seconds_total",
      "Time by which reads of old records were delayed to leave disk bandwidth for appends.",
      std::chrono::duration<double>(sample.read_throttle_time).count());
}

}  // namespace

void add_capacity_metrics(MetricsText& text, const NodeSample& sample) {
  add_disk(text, sample);
  add_retention(text, sample);
  add_load(text, sample);
}

}  // namespace millrace::node
