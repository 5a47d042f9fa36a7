#pragma once

#include "broker/tier/tier_context.h"
#include "storage/tier/data_object.h"

namespace millrace::broker {

/// Uploads the records that an open transaction keeps out of the tier, while the topic waits for
/// its deletion: see controller::TierTail. It stores one data object and manifest at a time, and
/// starts from scratch whenever the log or the tier changes. Owned by the LeaderTier.
class DeletionTail {
 public:
  /// Both arguments outlive this object, and the replica has a tier.
  DeletionTail(TierContext& context, LocalReplica& replica)
      : context_(context), replica_(replica) {}

  /// To be called before the other functions.
  void advance();
  [[nodiscard]] bool is_due() const;
  /// Requires: is_due(), and the node has memory for uploads.
  void upload_next();
  /// The stored tail, if it continues `state`.
  [[nodiscard]] std::optional<controller::TierTail> tail_of(
      const controller::TierState& state) const;
  /// See TierCommit::oldest_round.
  [[nodiscard]] std::int64_t oldest_round() const;

 private:
  /// What a tail depends on.
  struct Base {
    std::string manifest;
    Offset tier_end;
    Offset log_end;
    Uuid store;
    friend bool operator==(const Base&, const Base&) = default;
  };
  struct Progress {
    Base base;
    std::optional<storage::TierIndex> index{};
    std::optional<controller::TierTail> stored{};
    std::int64_t round = 0;  // of the newest objects
    bool is_uploading = false;
    CallbackScope scope{};
  };

  [[nodiscard]] const controller::TierState& state() const { return *replica_.tier.state; }
  [[nodiscard]] bool is_needed() const;
  [[nodiscard]] bool is_committed() const {
    return !progress_->is_uploading && state().tail == progress_->stored;
  }
  [[nodiscard]] Offset next_offset() const {
    return progress_->stored ? progress_->stored->end : state().end;
  }
  [[nodiscard]] storage::ObjectNamer names() const;
  Status load_index();
  void put_object(storage::DataObject object, MemoryCharge charge);
  void write_manifest();
  void on_failure(const Error& error);

  TierContext& context_;
  LocalReplica& replica_;
  std::optional<Progress> progress_;
  TierBackoff backoff_;
};

}  // namespace millrace::broker
