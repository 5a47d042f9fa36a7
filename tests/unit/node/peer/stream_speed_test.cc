// The benchmark of one replication stream, which `./dev bench stream` runs. It needs the nodes of
// the unit tests, and is hidden from their runs.

#include <fmt/format.h>
#include <sys/resource.h>

#include <algorithm>
#include <map>

#include "tests/support/relay.h"
#include "tests/unit/node/peer/replica_node.h"

namespace millrace::node {
namespace {

using Seconds = std::chrono::duration<double>;

constexpr ReplicaStreamId kFromLeader{NodeId(1), true};
constexpr ReplicaStreamId kToFollower{NodeId(2), false};

double process_cpu_seconds() {
  rusage usage{};
  getrusage(RUSAGE_SELF, &usage);
  const auto seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  return seconds(usage.ru_utime) + seconds(usage.ru_stime);
}

double median_of(std::vector<double> values) {
  std::ranges::sort(values);
  return values[values.size() / 2];
}

/// A leader and a follower whose stream passes through a relay.
class RelayedStream {
 public:
  explicit RelayedStream(std::chrono::microseconds round_trip)
      : relay_({.server_port = leader_.address().port, .round_trip = round_trip}) {
    leader_.know({&follower_});
    follower_.know({{leader_.id(), leader_.registered_at(relay_.port())}});
    leader_.wait_for(kToFollower, {"connected"});
    follower_.wait_for(kFromLeader, {"connected"});
  }

  /// Returns the time until the follower has received all frames.
  Seconds send(std::size_t frames, std::size_t frame_bytes) {
    const auto frame = SharedBytes::own(std::vector<std::uint8_t>(frame_bytes, 7));
    const std::size_t wanted = follower_.bytes_in() + frames * frame_bytes;
    const auto begin = std::chrono::steady_clock::now();
    for (std::size_t i = 0; i < frames; ++i) leader_.send(kToFollower, frame);
    follower_.wait_for_bytes(wanted);
    return std::chrono::steady_clock::now() - begin;
  }

  /// Returns the time for one frame and the follower's response.
  Seconds exchange(std::size_t frame_bytes) {
    const Seconds there = send(1, frame_bytes);
    const std::size_t wanted = leader_.bytes_in() + 1;
    const auto begin = std::chrono::steady_clock::now();
    follower_.send(kFromLeader, "a");
    leader_.wait_for_bytes(wanted);
    return there + (std::chrono::steady_clock::now() - begin);
  }

 private:
  ReplicaNode leader_{1};
  ReplicaNode follower_{2};
  sim::Relay relay_;
};

}  // namespace

TEST_CASE("speed of one replication stream", "[.speed]") {
  constexpr std::size_t kFrames = 1024;
  constexpr std::size_t kFrameBytes = 1 << 20;
  constexpr double kGigabytes = kFrames * kFrameBytes / 1e9;
  struct Figures {
    std::vector<double> mb_s, cpu_s_per_gb, exchange_ms;
  };
  std::map<int, Figures> by_round_trip_ms;
  for (int round = 0; round < 3; ++round) {
    for (const int round_trip_ms : {0, 1, 2}) {
      Figures& figures = by_round_trip_ms[round_trip_ms];
      RelayedStream stream{std::chrono::milliseconds(round_trip_ms)};
      stream.send(kFrames / 8, kFrameBytes);
      const double cpu = process_cpu_seconds();
      figures.mb_s.push_back(kGigabytes * 1000 / stream.send(kFrames, kFrameBytes).count());
      figures.cpu_s_per_gb.push_back((process_cpu_seconds() - cpu) / kGigabytes);
      for (int i = 0; i < 100; ++i)
        figures.exchange_ms.push_back(stream.exchange(256 << 10).count() * 1000);
    }
  }
  fmt::print(
      "| round trip, ms | MB/s | CPU-s per GB, with the relay | 256 KiB and a response, ms |\n");
  for (const auto& [round_trip_ms, figures] : by_round_trip_ms) {
    fmt::print("| {} | {:.0f} | {:.2f} | {:.2f} |\n", round_trip_ms, median_of(figures.mb_s),
               median_of(figures.cpu_s_per_gb), median_of(figures.exchange_ms));
  }
}

}  // namespace millrace::node
