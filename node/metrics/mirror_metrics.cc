#include "node/metrics/mirror_metrics.h"

#include <algorithm>
#include <map>

namespace millrace::node {
namespace {

struct MirroredTopicSum {
  controller::MirrorState state = controller::MirrorState::kCopying;
  std::int64_t partitions = 0;
  std::int64_t stalled_partitions = 0;
  std::int64_t lag = 0;
  std::int64_t behind_ms = 0;
};

struct MirrorSum {
  bool is_paused = false;
  std::uint64_t copied_bytes = 0;
  std::uint64_t skipped_offsets = 0;
  std::size_t problems = 0;
  std::map<std::string, MirroredTopicSum> topics;

  void add(const broker::MirrorStats& stats) {
    is_paused = stats.is_paused;
    copied_bytes += stats.copied_bytes;
    skipped_offsets += stats.skipped_offsets;
    problems += stats.problems.size();
    for (const broker::CopyStats& copy : stats.partitions) {
      MirroredTopicSum& topic = topics[copy.topic];
      topic.state = copy.state;
      ++topic.partitions;
      topic.stalled_partitions += copy.problem.empty() ? 0 : 1;
      topic.lag += std::max<std::int64_t>(0, copy.lag);
      topic.behind_ms = std::max(topic.behind_ms, copy.behind_ms);
    }
  }
};

void add_mirrored_topic(MetricsText& text, const std::string& mirror, const std::string& name,
                        const MirroredTopicSum& topic) {
  const MetricsText::Labels labels = {{"mirror", mirror}, {"topic", name}};
  text.gauge("millrace_mirror_partitions", "Mirrored partitions that this node leads.",
             number(topic.partitions),
             {{"mirror", mirror}, {"topic", name}, {"state", std::string(name_of(topic.state))}});
  if (topic.state == controller::MirrorState::kPromoted) {
    text.gauge("millrace_mirror_offsets_after_promotion",
               "Offsets that the source has beyond the end of the promoted copy.",
               number(topic.lag), labels);
    return;
  }
  text.gauge("millrace_mirror_lag_offsets", "Offsets that the source has and the copy lacks.",
             number(topic.lag), labels);
  text.gauge("millrace_mirror_lag_seconds",
             "Time since the copy last had all records of the source.",
             number(topic.behind_ms) / 1000, labels);
  text.gauge("millrace_mirror_stalled_partitions",
             "Partitions that an error keeps from being copied.", number(topic.stalled_partitions),
             labels);
}

}  // namespace

void add_mirror_metrics(MetricsText& text, const NodeSample& sample) {
  std::map<std::string, MirrorSum> mirrors;
  for (const ShardSample& shard : sample.shards) {
    for (const broker::MirrorStats& stats : shard.mirrors) mirrors[stats.name].add(stats);
  }
  for (const auto& [name, mirror] : mirrors) {
    const MetricsText::Labels labels = {{"mirror", name}};
    text.gauge("millrace_mirror_paused", "1 while the mirror is paused.", mirror.is_paused ? 1 : 0,
               labels);
    text.counter("millrace_mirror_copied_bytes_total",
                 "Bytes of batches that this node has copied.", number(mirror.copied_bytes),
                 labels);
    text.counter("millrace_mirror_skipped_offsets_total",
                 "Offsets that the source deleted before they were copied.",
                 number(mirror.skipped_offsets), labels);
    text.gauge("millrace_mirror_problems",
               "Problems with copying topics, settings, ACLs or groups.", number(mirror.problems),
               labels);
    for (const auto& [topic, sum] : mirror.topics) add_mirrored_topic(text, name, topic, sum);
  }
}

}  // namespace millrace::node
