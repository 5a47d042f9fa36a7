#include "node/replication/compression_policy.h"

#include <algorithm>

#include "controller/metadata/version_feature.h"
#include "proto/kafka/records/batch_run.h"

namespace millrace::node {
namespace {

bool is_mostly_compressed(const BytesChain& batches) {
  std::size_t compressed_bytes = 0;
  for (const SharedBytes& piece : batches.pieces()) {
    kafka::BatchRun run(piece.view());
    while (const auto batch = run.next().value_or(std::nullopt)) {
      if (batch->header.compression_id() != 0) compressed_bytes += batch->bytes.size();
    }
  }
  return compressed_bytes > batches.size() / 4 * 3;
}

}  // namespace

std::optional<bool> CompressionPolicy::is_in_other_rack(NodeId node) const {
  const controller::Broker* const own = image->broker(self);
  const controller::Broker* const other = image->broker(node);
  if (own == nullptr || other == nullptr || own->rack.empty() || other->rack.empty())
    return std::nullopt;
  return own->rack != other->rack;
}

std::uint32_t CompressionPolicy::slot_count() const {
  if (image->version_level() < controller::kCompressionVersion) return 0;
  const std::size_t other_nodes = std::max<std::size_t>(image->brokers().size(), 2) - 1;
  return static_cast<std::uint32_t>(std::clamp<std::uint64_t>(
      memory_bytes / other_nodes / kZstdStreamBytes, 1, kCompressionSlotsMax));
}

bool CompressionPolicy::compresses(const TopicId& topic, NodeId follower) const {
  const controller::Topic* const found = image->topic(topic);
  if (found == nullptr || slot_count() == 0) return false;
  const auto own = found->configs.find(kReplicationCompressionSetting);
  const std::string& mode = own != found->configs.end() ? own->second : default_mode;
  return mode == "always" ||
         (mode == "between-racks" && is_in_other_rack(follower).value_or(false));
}

std::vector<TopicRecords> CompressionPolicy::records_of(const ReplicaFrame& frame,
                                                        NodeId follower) const {
  std::vector<TopicRecords> records;
  for (const broker::ReplicaMessage& message : frame.messages) {
    const auto* const data = std::get_if<broker::ReplicaData>(&message);
    if (data == nullptr || data->batches.empty()) continue;
    const TopicId& topic = data->id.topic_id;
    const bool is_plain = !is_mostly_compressed(data->batches);
    if (records.empty() || records.back().topic != topic ||
        records.back().has_plain_batches != is_plain)
      records.push_back({topic, {}, is_plain && compresses(topic, follower), 0, is_plain});
    records.back().batches.append(data->batches);
    records.back().sent_bytes += data->batches.size();
  }
  return records;
}

}  // namespace millrace::node
