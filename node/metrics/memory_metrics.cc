#include "node/metrics/memory_metrics.h"

#include <cstdint>

namespace millrace::node {

void add_memory_metrics(MetricsText& text, const NodeSample& sample) {
  if (sample.memory.limit_bytes == 0) return;  // the node is starting
  text.gauge("millrace_memory_limit_bytes", "The node's memory limit.",
             number(sample.memory.limit_bytes));
  for (const auto& [purpose, bytes, budget] : sample.memory.purposes) {
    text.gauge("millrace_memory_used_bytes",
               "Memory that is held or reserved, without the page cache.", number(bytes),
               {{"purpose", purpose}});
    if (budget > 0)
      text.gauge("millrace_memory_budget_bytes", "The budget of the purposes that have one.",
                 number(budget), {{"purpose", purpose}});
  }
  const auto sum = [&](std::uint64_t broker::ShardCounters::* counter) {
    std::uint64_t total = 0;
    for (const ShardSample& shard : sample.shards) total += shard.counters.*counter;
    return number(total);
  };
  text.gauge("kafka_server_replicamanager_produceridcount",
             "Idempotent and transactional producers that the replicas remember, counted once for "
             "each replica.",
             sum(&broker::ShardCounters::producers));
  text.counter("millrace_producers_evicted_total",
               "Producers that a replica has forgotten before their expiry, to make room.",
               sum(&broker::ShardCounters::producers_evicted));
  text.counter("millrace_group_memory_refusals_total",
               "Requests for new groups, members or offsets that exceeded millrace.groups.bytes.",
               sum(&broker::ShardCounters::group_requests_refused));
}

}  // namespace millrace::node
