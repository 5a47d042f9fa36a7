#pragma once

#include <array>

#include "base/random.h"
#include "node/replication/frame_codec.h"

namespace millrace::node {

inline SharedBytes random_records(Random& random) {
  std::vector<std::uint8_t> bytes(random.below(40));
  for (auto& each : bytes) each = static_cast<std::uint8_t>(random.next());
  return SharedBytes::own(std::move(bytes));
}

/// Returns a message of a random type, with contents that a replica may send.
inline broker::ReplicaMessage random_replica_message(Random& random) {
  const auto offset = [&] {
    return Offset(random.between(-1, random.chance(1, 2) ? 99 : std::int64_t{1} << 62));
  };
  const auto epoch = [&] {
    return LeaderEpoch(
        static_cast<std::int32_t>(random.between(-1, random.chance(1, 2) ? 9 : INT32_MAX)));
  };
  const auto data_class = [&] { return static_cast<broker::DataClass>(random.below(2)); };
  const auto number = [&] { return static_cast<std::uint32_t>(random.next()); };
  const TopicPartitionId id{TopicId(Uuid::random(random)),
                            PartitionIndex(static_cast<std::int32_t>(random.below(100)))};
  const broker::SessionNumber session(random.next());
  switch (random.below(11)) {
    case 10: {
      const broker::ShareStateId state(random.next());
      const broker::SharePosition start{Offset(number()), epoch()};
      const auto error = kafka::KafkaError::kNotCoordinator;
      const std::array<broker::ShareBody, 11> bodies{
          broker::LocateShareState{state},
          broker::LocateShareState{state, start},
          broker::ShareStateLocated{error, std::nullopt, true},
          broker::ShareStateLocated{.location = {{state, PartitionIndex(4), start}}},
          broker::OpenShareState{state, epoch()},
          broker::StoreShareState{state, epoch(), random.next(), random_records(random)},
          broker::ShareStateStored{error, random.next(), random_records(random)},
          broker::DescribeShareState{state},
          broker::ShareStateDescribed{error, offset(), offset().value(), number(), number(),
                                      number(), number() % 2 == 0},
          broker::WriteDeadLetters{random_records(random)},
          broker::DeadLettersWritten{error}};
      return broker::ShareMessage{id,
                                  epoch(),
                                  session,
                                  7,
                                  random.next(),
                                  "g\xff",
                                  {TopicId(Uuid({3})), PartitionIndex(9)},
                                  bodies.at(random.below(bodies.size()))};
    }
    case 9:
      return broker::ScrubResponse{id, epoch(), session};
    case 8:
      return broker::ScrubRequest{id, epoch(), session};
    case 7: {
      const kafka::ProducerIdAndEpoch producer{ProducerId(number()), ProducerEpoch(INT16_MAX)};
      const std::array<broker::TransactionBody, 4> bodies{
          broker::WriteMarker{{producer, random.chance(1, 2), epoch()}, random.chance(1, 2)},
          broker::MarkerWritten{random.chance(1, 2)},
          broker::VerifyPartition{std::string(random.below(40), 't'), producer,
                                  random.chance(1, 2)},
          broker::PartitionVerified{kafka::KafkaError::kProducerFenced}};
      return broker::TransactionMessage{id,      epoch(),
                                        session, {TopicId(Uuid({3})), PartitionIndex(9)},
                                        epoch(), bodies.at(random.below(bodies.size()))};
    }
    case 5:
      return broker::LagRequest{id, epoch(), session, {offset(), offset()}};
    case 6: {
      const storage::RecordForecast forecast{TimestampMs(offset().value()), number(), 0};
      return broker::LagResponse{id,       epoch(),  session,
                                 offset(), offset(), {{offset(), forecast}, {offset(), {}}}};
    }
    case 0:
      return broker::AttachRequest{id,
                                   epoch(),
                                   session,
                                   BrokerEpoch(offset().value()),
                                   offset(),
                                   epoch(),
                                   offset(),
                                   offset(),
                                   random.chance(1, 2),
                                   {number(), number()},
                                   offset(),
                                   random.chance(1, 2),
                                   random.chance(1, 2)};
    case 4:
      return broker::GroupProgress{id, epoch(), session, std::string(random.below(40), 'g'),
                                   offset()};
    case 1:
      return broker::ReplicaAck{id,           epoch(),       session,  offset(),
                                data_class(), random.next(), offset(), random.chance(1, 2)};
    case 2: {
      broker::AttachResponse answer{id,       epoch(),
                                    session,  static_cast<broker::AttachOutcome>(random.below(6)),
                                    offset(), epoch()};
      answer.markers_before = answer.offset.value() / 2;
      return answer;
    }
    default: {
      BytesChain batches(random_records(random));
      batches.append(random_records(random));
      return broker::ReplicaData{id,       epoch(),      session,  offset(),          offset(),
                                 offset(), data_class(), number(), std::move(batches)};
    }
  }
}

inline ReplicaFrame random_replica_frame(Random& random) {
  ReplicaFrame frame{static_cast<broker::DataClass>(random.below(2)), {}};
  for (auto count = random.below(6); count > 0; --count) {
    frame.messages.push_back(random_replica_message(random));
  }
  frame.is_lone = frame.messages.size() == 1;
  return frame;
}

}  // namespace millrace::node
