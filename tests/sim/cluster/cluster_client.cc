#include "tests/sim/cluster/cluster_client.h"

#include "proto/kafka/messages/metadata.h"

namespace millrace::sim {
namespace {

constexpr std::int16_t kMetadataVersion = 12;

}  // namespace

void ClientConnection::send(SharedBytes frame, Done done, Duration timeout) {
  const auto sequence = next_sequence_++;
  waiting_.emplace(sequence, std::move(done));
  auto& scheduler = around_.scheduler;
  scheduler.after(timeout, [self = shared_from_this(), sequence] {
    if (self->waiting_.contains(sequence)) self->break_off();
  });
  scheduler.at(to_broker_.arrival(scheduler.now(), delay()),
               [self = shared_from_this(), sequence, frame = std::move(frame)]() mutable {
                 self->arrive(sequence, std::move(frame));
               });
}

/// The first request opens the connection.
void ClientConnection::arrive(std::uint64_t sequence, SharedBytes frame) {
  if (is_broken_) return;
  BrokerProcess* const process = around_.process(broker_);
  const bool is_there = process != nullptr && process->is_serving();
  if (is_there && life_ == 0) {
    life_ = process->life();
    id_ = process->connect(weak_from_this());
  }
  if (!is_there || process->life() != life_) return break_off();
  process->post(around_.scheduler.now(),
                [process, id = id_, sequence, frame = std::move(frame)]() mutable {
                  process->on_request(id, sequence, std::move(frame));
                });
}

void ClientConnection::on_reply(std::uint64_t sequence, broker::Reply reply) {
  early_.emplace(sequence, std::move(reply));
  for (auto next = early_.begin(); next != early_.end() && next->first == next_answer_;
       next = early_.erase(next), ++next_answer_) {
    around_.scheduler.at(from_broker_.arrival(around_.scheduler.now(), delay()),
                         [self = shared_from_this(), sequence = next->first,
                          reply = std::move(next->second)] { self->answer(sequence, reply); });
  }
}

void ClientConnection::answer(std::uint64_t sequence, const broker::Reply& reply) {
  auto waiting = waiting_.extract(sequence);
  if (waiting.empty()) return;
  if (reply.kind != broker::Reply::Kind::kSend) {
    waiting.mapped()(std::nullopt);
    return break_off();
  }
  waiting.mapped()(SharedBytes::own(reply.frame.flatten()));
  if (reply.is_last) break_off();
}

void ClientConnection::on_reset() {
  around_.scheduler.at(from_broker_.arrival(around_.scheduler.now(), delay()),
                       [self = shared_from_this()] { self->break_off(); });
}

void ClientConnection::break_off() {
  if (std::exchange(is_broken_, true)) return;
  BrokerProcess* const process = around_.process(broker_);
  if (process != nullptr && process->life() == life_)
    process->post(around_.scheduler.now(), [process, id = id_] { process->on_closed(id); });
  for (auto& [sequence, done] : std::exchange(waiting_, {})) done(std::nullopt);
}

ClientConnection& ClusterClient::connection(NodeId to) {
  auto& connection = connections_[to];
  if (!connection || !connection->is_open())
    connection = std::make_shared<ClientConnection>(around_, random_.fork(), to);
  return *connection;
}

void ClusterClient::find_leader(PartitionIndex partition,
                                absl::AnyInvocable<void(std::optional<Leader>)> done) {
  kafka::MetadataRequest request;
  request.topics.emplace();
  request.topics->emplace_back().name = around_.topic;
  const auto& brokers = around_.brokers;
  ask<kafka::MetadataResponse>(
      brokers[random_.below(brokers.size())], kMetadataVersion, request,
      [this, partition, done = std::move(done)](auto response) mutable {
        std::optional<Leader> leader;
        if (response) {
          for (const auto& each : response->topics.at(0).partitions) {
            if (each.partition_index != partition || each.leader_id == kNoNode) continue;
            LeaderEpoch& newest = epochs_.try_emplace(partition, each.leader_epoch).first->second;
            if (each.leader_epoch < newest) continue;
            newest = each.leader_epoch;
            leader = Leader{each.leader_id, each.leader_epoch};
          }
        }
        done(leader);
      });
}

}  // namespace millrace::sim
