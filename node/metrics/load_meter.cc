#include "node/metrics/load_meter.h"

#include <algorithm>
#include <fstream>

#include "node/metrics/metrics_text.h"

namespace millrace::node {

DiskTraffic read_disk_traffic() {
  DiskTraffic traffic;
  std::ifstream file("/proc/self/io");
  std::string name;
  for (std::uint64_t value = 0; file >> name >> value;) {
    if (name == "read_bytes:") traffic.read_bytes = value;
    if (name == "write_bytes:") traffic.written_bytes = value;
  }
  return traffic;
}

LoadMeter::LoadMeter(MonotonicTime started) {
  for (auto* rate : {&loops_, &disk_, &network_in_, &network_out_, &metadata_})
    rate->observe(0, started);
}

NodeRates LoadMeter::observe(const NodeSample& sample) {
  double cpu_seconds = 0;
  std::uint64_t bytes_in = 0;
  std::uint64_t bytes_out = 0;
  for (const auto& shard : sample.shards) {
    cpu_seconds += shard.cpu_seconds / number(sample.shards.size());
    for (const auto& [topic, counters] : shard.counters.topics) {
      bytes_in += counters.bytes_in + counters.bytes_rejected;
      bytes_out += counters.bytes_out;
    }
  }
  if (const auto& replication = sample.replication) {
    for (const auto bytes : replication->bytes_in) bytes_in += bytes;
    for (const auto bytes : replication->bytes_out) bytes_out += bytes;
  }
  // Not every kernel and file system counts the writes of a process.
  const auto written = std::max(sample.disk_traffic.written_bytes,
                                sample.writer.bytes_written + sample.writer.journal_bytes);
  const auto rate_of = [&](RecentRate& rate, auto total) {
    rate.observe(number(total), sample.now.mono);
    return std::max(rate.per_second(), 0.0);
  };
  return {.loop_cpu_seconds = rate_of(loops_, cpu_seconds),
          .disk_bytes = rate_of(disk_, written + sample.disk_traffic.read_bytes),
          .network_in_bytes = rate_of(network_in_, bytes_in),
          .network_out_bytes = rate_of(network_out_, bytes_out),
          .metadata_entries = rate_of(metadata_, sample.quorum.appended)};
}

}  // namespace millrace::node
