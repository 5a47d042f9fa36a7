#include "node/metrics/replication_metrics.h"

#include <string>
#include <utility>

namespace millrace::node {
namespace {

constexpr const char* kClasses[] = {"in-sync", "catch-up"};  // by broker::DataClass

void add_bytes(MetricsText& text, const char* name, const char* by_class, const char* help,
               const std::array<std::uint64_t, 2>& bytes) {
  text.counter(std::string("kafka_server_brokertopicmetrics_") + name + "_total", help,
               number(bytes[0] + bytes[1]));
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    text.counter(std::string("millrace_replication_") + by_class + "_total", help, number(bytes[i]),
                 {{"class", kClasses[i]}});
  }
}

}  // namespace

void add_bytes_by_rack(MetricsText& text, const std::string& name, const char* help,
                       const broker::BytesByRack& bytes) {
  for (const auto& [az, count] : {std::pair("same", bytes.same), std::pair("other", bytes.other),
                                  std::pair("unknown", bytes.unknown)}) {
    text.counter(name, help, number(count), {{"az", az}});
  }
}

void add_replication_metrics(MetricsText& text, const ReplicationCounters& counters) {
  constexpr const char* kStreams = "millrace_replication_streams";
  constexpr const char* kStreamsHelp = "Open replication streams, by the role of the other node.";
  text.gauge(kStreams, kStreamsHelp, number(counters.from_leaders), {{"other", "leader"}});
  text.gauge(kStreams, kStreamsHelp, number(counters.to_followers), {{"other", "follower"}});
  add_bytes(text, "replicationbytesin", "bytes_received", "Bytes of replication from other nodes.",
            counters.bytes_in);
  add_bytes(text, "replicationbytesout", "bytes_sent", "Bytes of replication to other nodes.",
            counters.bytes_out);
  add_bytes_by_rack(text, "millrace_replication_received_by_az_bytes_total",
                    "Bytes of replication from other nodes, by their rack.", counters.racks_in);
  add_bytes_by_rack(text, "millrace_replication_sent_by_az_bytes_total",
                    "Bytes of replication to other nodes, by their rack.", counters.racks_out);
  text.counter("millrace_replication_uncompressed_bytes_sent_total",
               "Bytes of replication to other nodes, before their compression.",
               number(counters.plain_bytes_out));
  text.counter("millrace_replication_compression_bypassed_bytes_total",
               "Bytes of replication that were sent plain because compression would have slowed "
               "their stream.",
               number(counters.bypassed_bytes));
  text.counter("millrace_replication_frames_received_total", "Replication frames received.",
               number(counters.frames_in));
  text.counter("millrace_replication_frames_sent_total", "Replication frames sent.",
               number(counters.frames_out));
  text.counter("millrace_replication_messages_dropped_total",
               "Messages for a replica whose node had no stream.",
               number(counters.messages_dropped));
  text.counter("millrace_replication_frames_malformed_total",
               "Malformed or unexpected replication frames.", number(counters.malformed));
}

}  // namespace millrace::node
