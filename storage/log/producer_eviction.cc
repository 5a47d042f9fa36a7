#include "storage/log/producer_eviction.h"

#include <set>
#include <utility>

#include "storage/log/log.h"

namespace millrace::storage {
namespace {

/// The producers of one kind in all logs, the least recently used first.
class EvictionQueue {
 public:
  using Kind = const IdleProducers& (ProducerState::*)() const;

  EvictionQueue(std::span<Log* const> logs, Kind kind) : logs_(logs), kind_(kind) {
    for (std::size_t log = 0; log < logs.size(); ++log) {
      size_ += producers_of(log).size();
      add_oldest_of(log);
    }
  }

  [[nodiscard]] std::size_t size() const { return size_; }
  [[nodiscard]] const IdleProducer* oldest() const {
    return heads_.empty() ? nullptr : &heads_.begin()->first;
  }

  void evict_oldest() {
    const auto [producer, log] = *heads_.begin();
    heads_.erase(heads_.begin());
    logs_[log]->evict_producer(producer.id);
    --size_;
    add_oldest_of(log);
  }

 private:
  [[nodiscard]] const IdleProducers& producers_of(std::size_t log) const {
    return (logs_[log]->producers().*kind_)();
  }
  void add_oldest_of(std::size_t log) {
    if (!producers_of(log).empty()) heads_.emplace(*producers_of(log).begin(), log);
  }

  std::span<Log* const> logs_;
  Kind kind_;
  std::set<std::pair<IdleProducer, std::size_t>> heads_;  // with the number of the log
  std::size_t size_ = 0;
};

}  // namespace

std::size_t evict_producers(std::span<Log* const> logs, std::size_t count_max) {
  std::size_t count = 0;
  for (const Log* const log : logs) count += log->producers().producers().size();
  if (count <= count_max) return count;
  EvictionQueue fresh(logs, &ProducerState::new_producers);
  EvictionQueue established(logs, &ProducerState::established_producers);
  for (; count > count_max - count_max / 16 && fresh.size() + established.size() > 0; --count)
    (evicts_new_producer(fresh.oldest(), established.oldest(), fresh.size(), count) ? fresh
                                                                                    : established)
        .evict_oldest();
  return count;
}

}  // namespace millrace::storage
