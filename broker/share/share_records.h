#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "base/ids.h"
#include "proto/kafka/errors/kafka_error.h"

/// How the members of a share group and the leaders of its partitions refer to records.
namespace millrace::broker {

/// The numbers are Kafka's. A gap is an offset for which the member has found no record.
enum class AcknowledgeType : std::int8_t { kGap = 0, kAccept, kRelease, kReject, kRenew };

/// As a client sends it: `last` is included, and `types` has one AcknowledgeType for the whole
/// range or one for each offset.
struct Acknowledgement {
  Offset first;
  Offset last;
  std::vector<std::int8_t> types;
};

struct AcquiredRange {
  Offset first;
  Offset end;
  std::int16_t delivery_count = 0;
  friend bool operator==(const AcquiredRange&, const AcquiredRange&) = default;
};

/// Why a record is given up. The numbers are stored.
enum class DeadLetterCause : std::uint8_t { kNone = 0, kRejected, kExhausted };

/// An error for the client, or success.
struct ShareOutcome {
  kafka::KafkaError error = kafka::KafkaError::kNone;
  std::string message{};

  [[nodiscard]] bool is_error() const { return error != kafka::KafkaError::kNone; }
};

inline constexpr const char* kNoRecordsHeld =
    "the member holds no records of this partition; its leader may have changed";

/// What has happened to a share-partition's records since its window was loaded.
struct ShareCounters {
  std::int64_t delivered = 0;  // for the first time
  std::int64_t redelivered = 0;
  std::int64_t accepted = 0;
  std::int64_t released = 0;
  std::int64_t rejected = 0;
  std::int64_t expired = 0;    // their locks ended
  std::int64_t exhausted = 0;  // archived at the delivery limit
  std::int64_t dead_letters = 0;
  std::int64_t lost = 0;  // deleted by retention before they were finished
};

/// Checks the form of one partition's acknowledgements. `is_renewal` is the request's flag.
ShareOutcome validate_acknowledgements(std::span<const Acknowledgement> acknowledgements,
                                       bool is_renewal);
bool has_renewal(std::span<const Acknowledgement> acknowledgements);

}  // namespace millrace::broker
