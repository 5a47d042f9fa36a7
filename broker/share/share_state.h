#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "broker/partition/messages.h"
#include "broker/share/share_client.h"
#include "broker/share/share_config.h"
#include "broker/share/share_window.h"

namespace millrace::broker {

/// Loads the window of one share-partition and keeps it stored, during one leader epoch of this
/// node. The group's coordinator says where the state is, and the state's home stores it
/// (docs/decisions/0031-share-groups.md). Owned by the SharePartition.
///
/// Invariants:
///  1. There is a window only after the home has fenced all earlier leaders.
///  2. The window changes at once and is never rolled back. Requests are repeated until they
///     succeed.
///  3. The start offset that goes to the coordinator is durable.
class ShareState {
 public:
  /// The references outlive the state. `on_change` is called after each response.
  ShareState(ShardContext& shard, ShareClient& client, const SharePartitionId& id,
             LeaderEpoch leader_epoch, const ShareConfig& config, std::function<void()> on_change);
  ~ShareState();
  ShareState(const ShareState&) = delete;
  ShareState& operator=(const ShareState&) = delete;

  /// Sends the requests that are due. To be called after each change of the window, and each tick.
  void advance();
  /// Has the coordinator asked again. The result is as recent as this call once located_count() has
  /// reached the returned number.
  std::uint64_t request_locate() { return wanted_locate_ = locate_count_ + 1; }
  [[nodiscard]] std::uint64_t located_count() const { return located_count_; }

  /// Returns null until the window is loaded. A reset or deletion removes it, and changes the id.
  [[nodiscard]] ShareWindow* window() { return window_ ? &*window_ : nullptr; }
  [[nodiscard]] const ShareWindow* window() const { return window_ ? &*window_ : nullptr; }
  [[nodiscard]] ShareStateId id() const { return location_ ? location_->state_id : kNoShareState; }
  /// The newest version of the window that is committed in the home.
  [[nodiscard]] std::uint64_t durable_version() const { return durable_version_; }
  /// Whether the home knows a later leader.
  [[nodiscard]] bool is_fenced() const { return is_fenced_; }
  /// Whether a change has waited for the home for kShareRequestTimeout.
  [[nodiscard]] bool is_stalled() const;
  /// Whether the home and the coordinator know all that this object knows.
  [[nodiscard]] bool is_settled() const;

 private:
  void locate();
  void send_locate(const LocateShareState& request);
  void on_located(const ShareStateLocated& response);
  void look_up_start(std::int64_t timestamp);
  void on_start(std::int64_t timestamp, const OffsetLookupResponse& response);
  void end_locate(Duration pause);
  void forget_window();

  template <class Callback>
  void send_to_home(ShareBody request, Callback on_success);
  void open();
  void on_opened(const ShareStateStored& response);
  void load(const ShareSnapshot& snapshot, const EpochEndResponse& epoch_end);
  void store();
  void on_home_error(kafka::KafkaError error);

  ShardContext& shard_;
  ShareClient& client_;
  const SharePartitionId& id_;
  const LeaderEpoch leader_epoch_;
  const ShareConfig& config_;
  const std::function<void()> on_change_;

  std::optional<ShareLocation> location_;
  std::optional<ShareClient::Token> locate_request_;
  std::uint64_t locate_count_ = 0;   // that have begun
  std::uint64_t located_count_ = 0;  // the number of the last one that has succeeded
  std::uint64_t wanted_locate_ = 1;
  MonotonicTime locate_retry_at_;
  MonotonicTime next_locate_;

  std::optional<ShareWindow> window_;
  std::optional<ShareClient::Token> home_request_;
  MonotonicTime home_retry_at_;
  bool is_open_ = false;
  bool is_fenced_ = false;
  bool has_warned_ = false;
  std::uint64_t store_number_ = 0;
  std::uint64_t durable_version_ = 0;
  SharePosition durable_start_;
  std::optional<MonotonicTime> unconfirmed_since_;
};

}  // namespace millrace::broker
