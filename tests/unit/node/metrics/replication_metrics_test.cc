#include "node/metrics/replication_metrics.h"

#include "tests/support/catch.h"

namespace millrace::node {

TEST_CASE("replication streams are reported by role and class") {
  MetricsText text;
  add_replication_metrics(text, {.from_leaders = 2,
                                 .to_followers = 1,
                                 .bytes_in = {10, 20},
                                 .bytes_out = {30, 40},
                                 .frames_in = 3,
                                 .frames_out = 4,
                                 .messages_dropped = 5,
                                 .malformed = 6});
  const auto page = "\n" + text.render();
  for (const std::string line : {
           "millrace_replication_streams{other=\"leader\"} 2",
           "millrace_replication_streams{other=\"follower\"} 1",
           "kafka_server_brokertopicmetrics_replicationbytesin_total 30",
           "kafka_server_brokertopicmetrics_replicationbytesout_total 70",
           "millrace_replication_bytes_received_total{class=\"catch-up\"} 20",
           "millrace_replication_bytes_sent_total{class=\"in-sync\"} 30",
           "millrace_replication_frames_received_total 3",
           "millrace_replication_frames_sent_total 4",
           "millrace_replication_messages_dropped_total 5",
           "millrace_replication_frames_malformed_total 6",
       }) {
    INFO(line);
    REQUIRE(page.find("\n" + line + "\n") != std::string::npos);
  }
}

}  // namespace millrace::node
