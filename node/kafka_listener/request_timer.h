#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/duration_histogram.h"

namespace millrace::node {

/// Where the time of requests goes, in Kafka's phases, which add up to `total`.
struct RequestPhases {
  DurationHistogram request_queue;   // behind earlier requests of its connection
  DurationHistogram local;           // in the handler
  DurationHistogram remote;          // waiting for disk, replicas, records or another shard
  DurationHistogram response_queue;  // behind earlier replies
  DurationHistogram response_send;
  DurationHistogram total;
};
using RequestTimes = std::map<std::int16_t, RequestPhases>;  // by the key of a known API

/// The connection metrics of one loop, for a scrape.
struct ConnectionSample {
  RequestTimes times;
  std::map<std::string, std::size_t> by_listener;
};

/// Times the requests in flight on one connection, which complete in order. Owned by the
/// connection.
class RequestTimer {
 public:
  /// The next request goes to the handler; sequences count from 0, as those of ReplyQueue.
  void on_dispatch(ByteView frame, MonotonicTime received, MonotonicTime now);
  /// The handler of the newest request has returned.
  void on_handled(MonotonicTime now);
  void on_reply(std::uint64_t sequence, MonotonicTime now);

  struct Write {
    MonotonicTime began;
    MonotonicTime ended;
    std::size_t in_flight = 0;  // requests still in flight after the write
  };
  /// Records the completed requests in `times`.
  void on_write(const Write& write, RequestTimes& times);

 private:
  struct Moments {
    std::int16_t api_key = -1;
    MonotonicTime received;
    MonotonicTime dispatched;
    MonotonicTime handled;
    std::optional<MonotonicTime> replied;
    std::optional<MonotonicTime> sending;
  };
  static void enter(const Moments& moments, const Write& write, RequestPhases& phases);

  std::vector<Moments> in_flight_;
  std::uint64_t first_sequence_ = 0;
};

}  // namespace millrace::node
