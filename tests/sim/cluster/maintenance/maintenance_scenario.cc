#include "tests/sim/cluster/maintenance/maintenance_scenario.h"

#include <fmt/format.h>

#include <algorithm>

#include "proto/kafka/codec/maintenance_action.h"

namespace millrace::sim {
namespace {

constexpr auto kBeginTurn = static_cast<std::int8_t>(kafka::MaintenanceAction::kBegin);
constexpr auto kEndTurn = static_cast<std::int8_t>(kafka::MaintenanceAction::kEnd);
constexpr std::int32_t kTurnTimeoutMs = 2'000;
constexpr std::int64_t kTurnPauseMaxMs = 600;

}  // namespace

void MaintenanceScenario::start() {
  for (const auto& [id, broker] : cluster_.brokers()) {
    agents_.push_back(std::make_unique<Agent>(
        Agent{id, ClusterClient(cluster_.clients(), Random(random_.next()))}));
    pause([this, agent = agents_.back().get()] { begin(*agent); });
  }
}

void MaintenanceScenario::pause(std::function<void()> next) {
  cluster_.scheduler().after(std::chrono::milliseconds(random_.between(1, kTurnPauseMaxMs)),
                             [this, next = std::move(next)] {
                               if (!is_finished_) next();
                             });
}

/// `done` gets null unless the request has succeeded.
void MaintenanceScenario::send(Agent& agent, const Request& request,
                               std::function<void(const Response*)> done) {
  const std::vector<NodeId>& brokers = cluster_.clients().brokers;
  agent.client.ask<Response>(brokers[random_.below(brokers.size())], 0, request,
                             [done = std::move(done)](const auto& response) {
                               const bool has_succeeded =
                                   response && response->error_code == kafka::KafkaError::kNone;
                               done(has_succeeded ? &*response : nullptr);
                             });
}

void MaintenanceScenario::begin(Agent& agent) {
  const Request request{.action = kBeginTurn,
                        .timeout_ms = kTurnTimeoutMs,
                        .node_id = agent.node,
                        .accepts_downtime = true};
  send(agent, request, [this, &agent](const Response* response) {
    if (response == nullptr) return pause([this, &agent] { begin(agent); });
    hold(agent, response->turns.empty() ? kNoOffset : response->turns.front().grant);
  });
}

void MaintenanceScenario::hold(Agent& agent, Offset grant) {
  if (holder_)
    cluster_.violate(fmt::format("nodes {} and {} hold the turn for maintenance", holder_->value(),
                                 agent.node.value()));
  holder_ = agent.node;
  ++turns_;
  ++agent.turns;
  SimBroker& broker = cluster_.brokers().at(agent.node);
  // An orderly run expects that no record of acks=1 is lost.
  if (restarts_brokers_ && !cluster_.plan().is_orderly && broker.process != nullptr &&
      random_.chance(1, 4)) {
    cluster_.crash(broker, Death::kKilled);
    cluster_.restart_later(broker);
  }
  pause([this, &agent, grant] {
    holder_.reset();
    const Request late{
        .action = kEndTurn, .timeout_ms = kTurnTimeoutMs, .node_id = agent.node, .grant = grant};
    pause([this, &agent, late] { send(agent, late, [](const Response*) {}); });
    // An agent may find more work before its request has arrived.
    random_.chance(1, 4) ? begin(agent) : end(agent);
  });
}

/// As `millrace maintenance end` does.
void MaintenanceScenario::end(Agent& agent) {
  send(agent, {}, [this, &agent](const Response* described) {
    const bool is_held = described != nullptr && !described->turns.empty();
    const Request request{.action = kEndTurn,
                          .timeout_ms = kTurnTimeoutMs,
                          .node_id = agent.node,
                          .grant = is_held ? described->turns.front().grant : kNoOffset};
    send(agent, request, [this, &agent](const Response* ended) {
      pause(
          [this, &agent, has_ended = ended != nullptr] { has_ended ? begin(agent) : end(agent); });
    });
  });
}

void MaintenanceScenario::on_image(const controller::MetadataImage& image) {
  const auto& turn = image.subject<controller::MaintenanceImage>().turn;
  if (!turn || std::exchange(checked_grant_, turn->grant) == turn->grant) return;
  // A later entry may have been committed together with the grant, which has a Command record too.
  if (image.end_offset() - turn->grant > 2 || image.broker(turn->node)->fenced) return;
  for (const controller::Partition& partition : cluster_.all_states()) {
    for (const NodeId other : partition.replicas) {
      if (other != turn->node && std::ranges::count(partition.isr, other) == 0)
        cluster_.violate(fmt::format("node {} has got the turn while node {} is out of sync",
                                     turn->node.value(), other.value()));
    }
  }
}

/// Not under load, which may keep followers out of an ISR that has only the leader.
void MaintenanceScenario::check_idle() {
  for (const auto& agent : agents_) agent->turns = 0;
  const auto has_had_turn = [](const auto& agent) { return agent->turns > 0; };
  const auto stays_away = [](const auto& each) { return each.second.stays_away; };
  if (std::ranges::none_of(cluster_.brokers(), stays_away) &&
      !cluster_.run_until(std::chrono::minutes(3),
                          [&] { return std::ranges::all_of(agents_, has_had_turn); }))
    cluster_.violate("a node gets no turn for maintenance in a healthy cluster");
  is_finished_ = true;
}

}  // namespace millrace::sim
