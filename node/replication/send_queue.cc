#include "node/replication/send_queue.h"

#include <algorithm>

#include "base/check.h"

namespace millrace::node {
namespace {

using broker::DataClass;

DataClass class_of(const broker::ReplicaMessage& message) {
  const auto* data = std::get_if<broker::ReplicaData>(&message);
  return data == nullptr ? DataClass::kInSync : data->data_class;
}

/// Returns the approximate size of a message in memory and in a frame; never less than it takes in
/// the frame's header.
std::size_t cost_of(const broker::ReplicaMessage& message) {
  if (const auto* progress = std::get_if<broker::GroupProgress>(&message))
    return sizeof message + progress->group.size();
  if (const auto* transaction = std::get_if<broker::TransactionMessage>(&message)) {
    const auto* verify = std::get_if<broker::VerifyPartition>(&transaction->body);
    return sizeof message + (verify == nullptr ? 0 : verify->transactional_id.size());
  }
  if (const auto* share = std::get_if<broker::ShareMessage>(&message)) {
    const auto body_bytes = [](const auto& body) -> std::size_t {
      if constexpr (requires { body.snapshot; }) return body.snapshot.size();
      if constexpr (requires { body.batch; }) return body.batch.size();
      return 0;
    };
    return sizeof message + share->group.size() + std::visit(body_bytes, share->body);
  }
  constexpr std::size_t kLagBytesPerOffset = 48;
  if (const auto* ask = std::get_if<broker::LagRequest>(&message))
    return sizeof message + ask->committed.size() * kLagBytesPerOffset;
  if (const auto* answer = std::get_if<broker::LagResponse>(&message))
    return sizeof message + answer->unread.size() * kLagBytesPerOffset;
  const auto* data = std::get_if<broker::ReplicaData>(&message);
  return sizeof message + (data == nullptr ? 0 : data->batches.size());
}

}  // namespace

bool SendQueue::push(broker::ReplicaMessage message) {
  if (bytes_ >= kWaitingBytesMax) return false;
  bytes_ += cost_of(message);
  const auto& id = partition_of(message);
  if (class_of(message) == DataClass::kCatchUp || catching_up_.contains(id)) {
    ++catching_up_[id];
    lanes_[1].push_back(std::move(message));
  } else {
    lanes_[0].push_back(std::move(message));
  }
  return true;
}

ReplicaFrame SendQueue::pop() {
  CHECK(!empty());
  const bool in_sync = !lanes_[0].empty();
  auto& lane = lanes_[in_sync ? 0 : 1];
  ReplicaFrame frame{in_sync ? DataClass::kInSync : DataClass::kCatchUp, {}};
  frame.messages.reserve(std::min(lane.size(), kPartsPerFrameMax));
  std::size_t bytes = 0;
  while (!lane.empty() && frame.messages.size() < kPartsPerFrameMax) {
    const auto cost = cost_of(lane.front());
    if (!frame.messages.empty() && bytes + cost > kFrameBytesTarget) break;
    bytes += cost;
    if (!in_sync) {
      const auto left = catching_up_.find(partition_of(lane.front()));
      if (--left->second == 0) catching_up_.erase(left);
    }
    frame.messages.push_back(std::move(lane.front()));
    lane.pop_front();
  }
  bytes_ -= bytes;
  return frame;
}

}  // namespace millrace::node
