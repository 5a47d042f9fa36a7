#pragma once

#include <absl/functional/any_invocable.h>

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "controller/controller.h"
#include "tests/sim/cluster/scheduler.h"
#include "tests/sim/cluster/voter_model.h"

namespace millrace::sim {

/// The real controller on a simplified metadata log. Entries are committed in order after a delay.
/// When the controller fails over, some uncommitted entries survive and the rest are lost. Requests
/// of brokers and their responses are delayed or lost. The real quorum is simulated by
/// tests/sim/quorum_world.h.
///
/// Owner: the SimCluster.
class MetadataQuorum {
 public:
  using Done = absl::AnyInvocable<void(controller::CommandResult)>;
  /// Called for every committed entry.
  using OnCommitted = std::function<void(const controller::MetadataImage& before,
                                         const controller::ImagePtr& after)>;

  MetadataQuorum(Scheduler& scheduler, Random random, Settings settings, OnCommitted on_committed);

  /// `done` is called exactly once; with kTimedOut if the outcome of the command is unknown.
  void submit(NodeId from, controller::Command command, Done done);
  /// Fails over to a new controller, which has received no heartbeats yet.
  void move();
  /// Drops the messages between this broker and the controller, in one direction or both.
  void cut(NodeId node, bool to_quorum, bool from_quorum);
  void heal() { cut_to_.clear(), cut_from_.clear(); }
  /// Sets how many of 1,000 requests and responses are lost.
  void set_lost(std::uint32_t permille) { lost_ = permille; }

  /// From now on the controller runs on a voter, and shares the brokers' network.
  void place_on_voters(const ReplicaNetwork& network) { voters_.emplace(network); }

  /// The voter that runs the controller; kNoNode without place_on_voters().
  [[nodiscard]] NodeId leader() const { return voters_ ? voters_->leader() : kNoNode; }
  [[nodiscard]] bool reaches(NodeId node) const;
  /// See raft::Raft::is_leaderless_voter().
  [[nodiscard]] bool is_leaderless_voter(NodeId node, Offset applied_end) const;
  [[nodiscard]] const controller::ImagePtr& committed() const { return images_.back(); }
  /// Every committed image so far, in order.
  [[nodiscard]] const std::vector<controller::ImagePtr>& images() const { return images_; }
  [[nodiscard]] std::string describe() const { return controller_.describe(); }

 private:
  struct Ask {
    NodeId from;
    controller::Command command;
    Done done;
  };

  void tick();
  void carry_out(std::uint64_t token);
  void take(controller::Controller::Output output);
  void commit_next(std::uint64_t reign);
  void elect();
  [[nodiscard]] bool has_majority() const { return !voters_ || voters_->has_majority(); }
  void reply(const std::vector<controller::Controller::Reply>& replies);
  void answer(std::uint64_t token, controller::CommandResult result);
  void note(const controller::ImagePtr& image);
  bool is_lost(NodeId node, const std::set<NodeId>& cuts);
  Duration delay() { return Duration(random_.between(50'000, 2'000'000)); }

  Scheduler& scheduler_;
  Random random_;
  const Settings settings_;
  OnCommitted on_committed_;
  std::vector<controller::ImagePtr> images_{controller::MetadataImage::empty()};
  controller::Controller controller_;
  std::deque<controller::MetadataTransaction> uncommitted_;
  InOrder commits_;
  std::uint64_t reign_ = 0;  // counts controllers; tasks of an earlier one are dropped
  std::map<std::uint64_t, Ask> asks_;
  std::uint64_t last_token_ = 0;
  std::set<NodeId> cut_to_;
  std::set<NodeId> cut_from_;
  std::uint32_t lost_ = 0;
  std::optional<VoterModel> voters_;
};

}  // namespace millrace::sim
