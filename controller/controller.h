#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/random.h"
#include "base/settings/settings.h"
#include "controller/liveness/liveness.h"
#include "controller/liveness/serving_times.h"
#include "controller/liveness/unreadable_replicas.h"
#include "controller/metadata/command.h"
#include "controller/metadata/image.h"
#include "controller/recent_commands.h"

namespace millrace::controller {

struct Context;
struct Plan;

/// The cluster's metadata on one node. On the node that leads the quorum it is active: it decides
/// every change of metadata and hands it out to be appended to the log. Everywhere else it is a
/// standby that follows what was committed.
///
/// Owner: the metadata loop, which runs the core of the quorum too. A core: no thread, no I/O.
/// Nothing survives a crash but the log.
///
/// Invariants:
///  1. committed() is the committed log below committed()->end_offset(), applied in order, and
///     nothing else; it never goes back.
///  2. speculative() is committed() and the entries appended since by this controller and its
///  quorum
///     while active; a standby has none: speculative() == committed().
///  3. An answer leaves when all that it says is committed, or says that it may not have happened.
///     Every token of a step is answered exactly once, in the order of the steps.
///  4. An entry appended while active is never applied a second time: its image is kept until it is
///     committed. What a resigned controller had appended comes back through apply(), if at all.
///  5. Fenced brokers lead nothing, and leave each ISR that somebody else can lead; see restarted()
///     for those that register.
class Controller {
 public:
  using ResultPtr = std::shared_ptr<const CommandResult>;
  struct Reply {
    std::uint64_t token;
    ResultPtr result;
  };
  struct Output {
    /// To append as one entry, at the end of speculative() before the step.
    std::optional<MetadataTransaction> append;
    std::vector<Reply> replies;
  };

  /// A standby that knows `image`. `random` makes the ids of topics.
  Controller(ImagePtr image, Settings settings, Random random);

  /// Returns an id for a command that this node is about to send; nothing while the cluster's
  /// millrace.version is too low.
  std::optional<Uuid> new_command_id();

  /// The voters of the quorum, of which some may not have registered yet.
  void set_voters(std::vector<NodeId> voters, std::vector<DirectoryId> directories) {
    voters_ = std::move(voters);
    voter_directories_ = std::move(directories);
  }

  // Standby.

  /// The next committed entry; one of the quorum's own (a new leader, voters) has no records.
  /// Requires: !is_active(). Errors: kCorrupt when it does not fit; then nothing has changed, and
  /// this node must not go on: others see another cluster.
  Status apply(const MetadataTransaction& records);
  /// A snapshot took the place of the log below its end. Requires: !is_active(), `image` does not
  /// end before committed().
  void install(ImagePtr image);
  /// This node leads, and everything that earlier leaders appended is applied. Every registered
  /// broker has a full session from `now` on. New producer ids are above `wall_now`, in ms, times
  /// kProducerIdBlock: a cluster that was restored from a backup does not know which ids it has
  /// given away since, and their producers may still write. Requires: !is_active().
  void become_active(MonotonicTime now, TimestampMs wall_now = TimestampMs(0));

  // Active.

  [[nodiscard]] bool is_active() const { return active_.has_value(); }
  /// Another node leads: what waits is answered with kTimedOut where a change was appended, which
  /// may or may not happen, and with kNotController where nothing was done. Nothing on a standby.
  std::vector<Reply> resign();
  /// A standby answers kNotController at once.
  Output step(std::uint64_t token, const Command& command, MonotonicTime now);
  /// Time passes: at most one transaction, which fences the dead, moves leaderships away from the
  /// leaving, or gives some back to the replicas that they prefer. To be called at next_deadline().
  /// Nothing on a standby.
  Output tick(MonotonicTime now);
  [[nodiscard]] std::optional<MonotonicTime> next_deadline() const;
  /// The quorum appended an entry of its own at the end of speculative(). Requires: is_active().
  void on_other_entry();
  /// Everything below `end` is committed. Requires: is_active(), end <=
  /// speculative()->end_offset().
  std::vector<Reply> on_committed(Offset end);
  /// kNoSpace, kInvalidArgument, kLimitReached, kNotController (the lead is being handed over): the
  /// entry handed out last was refused and nothing of it stored, and those that saw it are told so;
  /// what was appended before it goes on. To be said before the next step. Anything else: the log
  /// is gone, all that wait are told so and no command is taken any more in this life.
  std::vector<Reply> on_append_failed(const Error& error);

  [[nodiscard]] const ImagePtr& committed() const { return committed_; }
  [[nodiscard]] const ImagePtr& speculative() const {
    return active_ ? active_->speculative : committed_;
  }

  /// Brokers fenced for their silence in all leaderships of this process, for operators.
  [[nodiscard]] std::uint64_t timed_out_heartbeats() const { return timed_out_heartbeats_; }
  /// Leaders that may lack records, elected by this controller because an operator said so.
  [[nodiscard]] std::uint64_t unclean_elections() const { return unclean_elections_; }

  /// One line: role, ends, what waits.
  [[nodiscard]] std::string describe() const;

 private:
  struct Waiting {
    Reply reply;
    bool changes;  // its command's records are in the entry
  };
  /// An entry that is not committed yet.
  struct Pending {
    ImagePtr image;  // after it
    std::vector<Waiting> waiting;
  };
  struct Active {
    ImagePtr speculative;
    std::deque<Pending> pending;
    Liveness liveness;
    ServingTimes serving;
    UnreadableReplicas unreadable;
    ProducerId producer_ids_start;
  };

  /// What a command or a tick sees of `image`. Requires: is_active().
  Context context_of(const MetadataImage& image, const Settings& settings, MonotonicTime now);
  Plan plan_command(const Command& command, MonotonicTime now);
  void append(const MetadataTransaction& records);
  void count_timed_out(const MetadataTransaction& records, MonotonicTime now);
  std::vector<Reply> answer_all(const Error& error);

  ImagePtr committed_;
  Settings settings_;
  Random random_;
  RecentCommands recent_{committed_->end_offset()};  // up to the end of speculative()
  std::vector<NodeId> voters_;
  std::vector<DirectoryId> voter_directories_;
  std::optional<Active> active_;
  std::optional<Error> failed_;
  std::uint64_t timed_out_heartbeats_ = 0;
  std::uint64_t unclean_elections_ = 0;
};

}  // namespace millrace::controller
