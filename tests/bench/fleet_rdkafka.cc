// The load of tests/bench/fleet.py with librdkafka. That file describes the arguments, the input
// and the output.

#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <map>
#include <mutex>
#include <random>
#include <string>
#include <thread>
#include <vector>

namespace millrace::bench {
namespace {

using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;

constexpr std::size_t kKeyBytes = 8;
constexpr std::size_t kValueBytes = 500;
constexpr std::chrono::seconds kDrainTime{30};

[[noreturn]] void exit_with(const std::string& message) {
  std::cerr << "bench_fleet: " << message << '\n';
  std::_Exit(1);
}

rd_kafka_t* new_client(rd_kafka_type_t type, const std::map<std::string, std::string>& settings) {
  std::array<char, 512> error{};
  rd_kafka_conf_t* const config = rd_kafka_conf_new();
  for (const auto& [name, value] : settings) {
    if (rd_kafka_conf_set(config, name.c_str(), value.c_str(), error.data(), error.size()) !=
        RD_KAFKA_CONF_OK)
      exit_with(error.data());
  }
  rd_kafka_t* const client = rd_kafka_new(type, config, error.data(), error.size());
  if (client == nullptr) exit_with(error.data());
  return client;
}

/// Its clients and threads live until the process ends.
class FleetLoad {
 public:
  FleetLoad(const std::string& addresses, std::string topic, int producers, int groups, int members)
      : topic_(std::move(topic)), groups_(static_cast<std::size_t>(groups)) {
    for (int i = 0; i < producers; ++i) {
      producers_.push_back(new_client(
          RD_KAFKA_PRODUCER,
          {{"bootstrap.servers", addresses}, {"linger.ms", "5"}, {"enable.idempotence", "true"}}));
    }
    for (int i = 0; i < groups * members; ++i) {
      rd_kafka_t* const consumer =
          new_client(RD_KAFKA_CONSUMER, {{"bootstrap.servers", addresses},
                                         {"group.id", topic_ + "-" + std::to_string(i % groups)},
                                         {"auto.offset.reset", "earliest"}});
      std::thread([this, consumer] { consume(consumer); }).detach();
    }
  }

  void run(double rate, Seconds time) {
    const Clock::time_point began = Clock::now();
    {
      const std::scoped_lock lock(mutex_);
      began_ = began;
      latencies_.clear();
    }
    const std::size_t records = produce(rate, began, began + round(time));
    const Clock::time_point end = Clock::now() + kDrainTime;
    // Polls, because a signal from the consumers would add to the work that is measured.
    while (read_count() < records * groups_ && Clock::now() < end)
      std::this_thread::sleep_for(std::chrono::milliseconds(10));
    const std::scoped_lock lock(mutex_);
    std::ranges::sort(latencies_);
    std::cout << records << ' ' << latencies_.size() << ' ' << milliseconds(50) << ' '
              << milliseconds(99) << '\n'
              << std::flush;
  }

 private:
  static Clock::duration round(Seconds time) { return std::chrono::round<Clock::duration>(time); }

  void consume(rd_kafka_t* consumer) {
    rd_kafka_poll_set_consumer(consumer);
    rd_kafka_topic_partition_list_t* const topics = rd_kafka_topic_partition_list_new(1);
    rd_kafka_topic_partition_list_add(topics, topic_.c_str(), RD_KAFKA_PARTITION_UA);
    if (const auto error = rd_kafka_subscribe(consumer, topics)) exit_with(rd_kafka_err2str(error));
    for (;;) {
      rd_kafka_message_t* const message = rd_kafka_consumer_poll(consumer, 1'000);
      if (message == nullptr) continue;
      if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR && message->len == kValueBytes) {
        Clock::rep ticks = 0;
        std::memcpy(&ticks, message->payload, sizeof ticks);
        const Clock::time_point due{Clock::duration(ticks)};
        const std::scoped_lock lock(mutex_);
        if (due >= began_) latencies_.push_back(Clock::now() - due);
      }
      rd_kafka_message_destroy(message);
    }
  }

  /// Returns the number of records.
  std::size_t produce(double rate, Clock::time_point due, Clock::time_point end) {
    std::exponential_distribution<double> gap(rate);
    std::size_t count = 0;
    for (; due < end; due += round(Seconds(gap(random_))), ++count) {
      std::this_thread::sleep_until(due);
      std::array<std::uint64_t, (kKeyBytes + kValueBytes) / 8 + 1> words{};
      std::ranges::generate(words, std::ref(random_));
      words[1] = static_cast<std::uint64_t>(due.time_since_epoch().count());
      const auto error = rd_kafka_producev(
          producers_[random_() % producers_.size()], RD_KAFKA_V_TOPIC(topic_.c_str()),
          RD_KAFKA_V_MSGFLAGS(RD_KAFKA_MSG_F_COPY), RD_KAFKA_V_KEY(words.data(), kKeyBytes),
          RD_KAFKA_V_VALUE(&words[1], kValueBytes), RD_KAFKA_V_END);
      if (error != RD_KAFKA_RESP_ERR_NO_ERROR) exit_with(rd_kafka_err2str(error));
    }
    return count;
  }

  std::size_t read_count() {
    const std::scoped_lock lock(mutex_);
    return latencies_.size();
  }
  [[nodiscard]] double milliseconds(std::size_t percent) const {
    if (latencies_.empty()) return 0;
    return Seconds(latencies_[(latencies_.size() - 1) * percent / 100]).count() * 1e3;
  }

  const std::string topic_;
  const std::size_t groups_;
  std::vector<rd_kafka_t*> producers_;
  std::mt19937_64 random_{std::random_device()()};
  std::mutex mutex_;  // guards the next two
  Clock::time_point began_ = Clock::now();
  std::vector<Clock::duration> latencies_;  // of the records that were due in the current step
};

}  // namespace
}  // namespace millrace::bench

int main(int argc, char** argv) {
  using namespace millrace::bench;
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  if (arguments.size() != 5) exit_with("usage: ADDRESSES TOPIC PRODUCERS GROUPS MEMBERS");
  FleetLoad load(arguments[0], arguments[1], std::stoi(arguments[2]), std::stoi(arguments[3]),
                 std::stoi(arguments[4]));
  for (double rate = 0, seconds = 0; std::cin >> rate >> seconds;) load.run(rate, Seconds(seconds));
  std::_Exit(0);
}
