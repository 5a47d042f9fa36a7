#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

#include "broker/replication/messages.h"

namespace millrace::node {

/// Checks the range of each number in a part; one that is out of range makes the part invalid.
class PartReader {
 public:
  Offset offset(std::int64_t value) {
    ok_ = ok_ && value >= kNoOffset.value();
    return Offset(value);
  }
  LeaderEpoch epoch(std::int32_t value) {
    ok_ = ok_ && value >= kNoLeaderEpoch.value();
    return LeaderEpoch(value);
  }
  TopicPartitionId partition(const std::string& topic_id, std::int32_t index) {
    std::array<std::uint8_t, Uuid::kBytes> topic{};
    require(topic_id.size() == topic.size() && index >= 0);
    if (ok_) std::copy(topic_id.begin(), topic_id.end(), topic.begin());
    return {TopicId(Uuid(topic)), PartitionIndex(index)};
  }
  kafka::ProducerIdAndEpoch producer(std::int64_t id, std::int32_t epoch) {
    require(id >= 0 && epoch >= 0 && epoch <= INT16_MAX);
    return {ProducerId(id), ProducerEpoch(static_cast<std::int16_t>(epoch))};
  }
  kafka::KafkaError error(std::int32_t value) {
    require(value >= -1 && value <= INT16_MAX);
    return static_cast<kafka::KafkaError>(value);
  }
  template <class Enum>
  Enum one_of(std::uint32_t value, Enum last) {
    ok_ = ok_ && value <= static_cast<std::uint32_t>(last);
    return static_cast<Enum>(value);
  }
  broker::DataClass data_class(std::uint32_t value) {
    return one_of(value, broker::DataClass::kCatchUp);
  }
  void require(bool condition) { ok_ = ok_ && condition; }
  [[nodiscard]] bool ok() const { return ok_; }

 private:
  bool ok_ = true;
};

}  // namespace millrace::node
