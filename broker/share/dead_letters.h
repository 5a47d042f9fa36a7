#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "broker/share/share_snapshot.h"

/// The records of a dead-letter topic, with the headers that Kafka gives them (KIP-1191).
namespace millrace::broker {

struct DeadLetterSource {
  std::string group;
  std::string topic;
  PartitionIndex partition;
};

struct DeadLetterBatch {
  SharedBytes bytes;
  Offset end;  // the batch has the letters of the runs' records below this offset
};

/// Makes letters for the first records of the runs: at least one, and as many as fit `bytes_max`.
///
/// If `originals` is not null, it has the batches of a read from the first run on. The letters then
/// end with those batches, and have the key and value of each record that exists and fits.
/// Requires: there is a run.
DeadLetterBatch make_dead_letters(const DeadLetterSource& source,
                                  std::span<const ShareSnapshot::Run> runs,
                                  const BytesChain* originals, std::size_t bytes_max,
                                  TimestampMs now);

}  // namespace millrace::broker
