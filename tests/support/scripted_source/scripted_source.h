#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "proto/kafka/errors/kafka_error.h"
#include "proto/kafka/messages/describe_acls.h"
#include "proto/kafka/records/batch_header.h"

namespace millrace::sim {

/// A batch for a SourcePartition. Its records have keys and values that no other batch has.
struct SourceBatchSpec {
  std::int32_t records = 1;
  std::int64_t producer = -1;
  bool is_transactional = false;
  std::size_t value_bytes = 0;  // at least
};

/// The log of a partition in a ScriptedSource.
struct SourcePartition {
  struct Batch {
    kafka::BatchHeader header;
    SharedBytes bytes;
  };
  std::vector<Batch> batches;
  Offset start{0};
  Offset end{0};
  /// So many offsets at the end are not committed, and are not served.
  std::int64_t uncommitted = 0;
  /// Far above the epochs of the mirroring cluster, so that a copy that keeps it stands out.
  LeaderEpoch epoch{1'000};
  kafka::KafkaError error = kafka::KafkaError::kNone;   // returned to every request but Metadata
  std::map<std::int64_t, std::int32_t> next_sequences;  // by producer
  std::int64_t written_batches = 0;

  const Batch& append(const SourceBatchSpec& spec = {});
  const Batch& append_marker(std::int64_t producer, bool is_commit);
  /// Appends any batch, after giving it the next offsets.
  const Batch& append_bytes(ByteView batch);
  /// Removes the batch that has the offset, as compaction does. The last batch stays as an empty
  /// one, and with `leaves_header` any batch does.
  void compact(Offset offset, bool leaves_header = false);
  void delete_records(Offset offset);
  /// An unclean election: the batches from the one that has `offset` on are lost.
  void truncate(Offset offset);
  void elect() { epoch = LeaderEpoch(epoch.value() + 1); }
};

/// A Kafka cluster of one broker as a mirror sees it. Tests change its state directly.
class ScriptedSource {
 public:
  struct Topic {
    TopicId id;
    std::map<std::string, std::string> configs;
    std::vector<SourcePartition> partitions;
    bool is_readable = true;
    bool shows_configs = true;
  };
  struct Group {
    bool has_members = false;
    bool has_open_transaction = false;
    std::map<std::pair<std::string, std::int32_t>, Offset> offsets;
  };

  /// Replaces a topic of the same name; the new one has another id.
  Topic& create_topic(const std::string& name, std::size_t partitions = 1,
                      std::map<std::string, std::string> configs = {});
  SourcePartition& partition(const std::string& topic, std::size_t index = 0) {
    return topics.at(topic).partitions.at(index);
  }

  /// Returns the response to a request frame, or an error while the source is down. Returns nothing
  /// for a Fetch that finds no records if `may_wait`.
  std::optional<Result<SharedBytes>> respond(const BytesChain& frame, bool may_wait);

  std::string cluster_id = "source-cluster";
  std::map<std::string, Topic> topics;
  std::map<std::string, Group> groups;
  std::vector<kafka::DescribeAclsResponse::DescribeAclsResource> acls;
  bool may_describe_cluster = true;
  bool is_down = false;
  /// Offers only the API versions of Kafka 2.1, which has no topic ids.
  bool is_old = false;
  /// A Fetch with a shorter wait gets no records, as from the tiered storage of Kafka 3.7.
  std::int32_t read_ms = 0;
  /// The next Fetch gets an empty response with this throttle time.
  std::int32_t next_throttle_ms = 0;
  std::int32_t fetch_bytes_max = INT32_MAX;  // of a response
  std::uint64_t fetches = 0;                 // that were answered

 private:
  std::uint8_t created_topics_ = 0;
};

}  // namespace millrace::sim
