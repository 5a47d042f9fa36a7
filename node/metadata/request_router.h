#pragma once

#include <absl/functional/any_invocable.h>

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "base/bytes.h"
#include "base/clock.h"
#include "base/result.h"
#include "controller/metadata/command.h"

namespace millrace::node {

/// Requests of one node that wait for a leader; one more is refused.
inline constexpr std::size_t kWaitingRequestsMax = 1'000;
/// How long a request waits for one.
inline constexpr Duration kLeaderPatience = std::chrono::seconds(8);
/// How long the leader's node may take for a request.
inline constexpr Duration kForwardTimeout = std::chrono::seconds(30);

/// How long the previous leader may still take for its response once another node leads.
inline constexpr Duration kOldLeaderTimeout = std::chrono::milliseconds(500);

/// Brings each request to the node that leads the quorum, and its result back. While nobody leads,
/// requests wait. After an unknown outcome the router retries admin commands, which it gives an id,
/// and requests that do no harm twice; the result of any other says that its outcome is unknown. A
/// request from another node runs here or is refused, so that none goes in circles.
///
/// Owned by the metadata host; lives on its loop.
class RequestRouter {
 public:
  using Done = absl::AnyInvocable<void(controller::CommandResult) &&>;
  using Answer = absl::AnyInvocable<void(Result<SharedBytes>) &&>;
  struct Exits {
    /// Only while this node's controller is active.
    absl::AnyInvocable<void(controller::Request, Done)> run_here;
    /// Errors: kWouldBlock (nothing was done); kTimedOut, kReplicaNotAvailable (not known what
    /// became of it); kUnsupportedVersion.
    absl::AnyInvocable<void(NodeId, SharedBytes, Duration, Answer)> ask;
    /// What this node knows of a quorum without a leader, for whoever has to mend it: the end of a
    /// sentence, or nothing.
    absl::AnyInvocable<std::string()> standing = [] { return std::string(); };
    /// See Controller::new_command_id().
    absl::AnyInvocable<std::optional<Uuid>()> new_id = [] { return std::optional<Uuid>(); };
    /// The end of the metadata that this node knows to be committed.
    absl::AnyInvocable<Offset()> committed_end = [] { return Offset(0); };
  };

  explicit RequestRouter(Exits exits) : exits_(std::move(exits)) {}

  void submit(controller::Request request, Done done, MonotonicTime now);
  /// Asked by another node.
  void on_request(const SharedBytes& bytes, Answer answer);

  /// Who leads, as far as is known; `active_here`: this node does, and takes requests.
  void on_leader(std::optional<NodeId> leader, bool active_here);
  /// Sends what waits, gives up on what waited too long; at least every 100 ms.
  void tick(MonotonicTime now);

  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }

 private:
  struct Waiting {
    controller::Request request;
    Done done;
    MonotonicTime deadline;  // of the wait for a leader
    MonotonicTime retries_until;
    Offset metadata_end;                     // before the first attempt
    std::optional<Error> unknown_outcome{};  // of an earlier attempt
  };
  struct InFlight {
    Waiting waiting;
    NodeId to;  // kNoNode: this node
    std::optional<MonotonicTime> abandon_at{};
  };

  void send_waiting();
  void send(Waiting waiting);
  void on_result(std::uint64_t attempt, controller::CommandResult result);
  void abandon_old_leader();
  static void give_up(Waiting waiting, controller::CommandResult result);
  void wait(Waiting waiting);
  controller::CommandResult nobody_leads();

  Exits exits_;
  std::optional<NodeId> leader_;
  bool active_here_ = false;
  std::deque<Waiting> waiting_;
  std::map<std::uint64_t, InFlight> in_flight_;  // by attempt
  std::uint64_t last_attempt_ = 0;
  MonotonicTime now_;
};

}  // namespace millrace::node
