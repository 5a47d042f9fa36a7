#pragma once

#include <absl/functional/any_invocable.h>

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "broker/coordination/coordinator_log.h"
#include "broker/share/state_record.h"

namespace millrace::broker {

/// The coordinator of one partition of __share_group_state: the home of the states of some
/// share-partitions. It stores each snapshot whole, and fences earlier leaders. It deletes states
/// that their groups no longer name. Owned by the CoordinatorRuntime, for one leader epoch.
///
/// Memory changes at once and is never rolled back. Every request appends the state's whole record
/// and succeeds only when that is committed, so no response depends on a record that has failed.
class ShareHome final : public Coordinator {
 public:
  using Respond = absl::AnyInvocable<void(ShareStateStored) &&>;

  /// The references outlive the home.
  ShareHome(ShardContext& shard, CoordinatorLog& log, ShareClient& client)
      : shard_(shard), log_(log), client_(client) {}
  ~ShareHome() override;

  void begin_loading() override { log_.load_from(StoredEnd()); }
  Status replay(const kafka::BatchHeader& header, ByteView batch, Offset from) override;
  void on_loaded() override {}
  void on_append_done(std::uint64_t number, const std::optional<Error>& error) override;
  void on_tick() override;
  void resign() override;

  void handle(const SharePartitionId& id, const OpenShareState& request, Respond respond);
  void handle(const SharePartitionId& id, const StoreShareState& request, Respond respond);

 private:
  struct Append {
    std::size_t bytes = 0;
    ShareStateStored response;
    Respond respond;  // null for a tombstone
  };

  void append(const ShareStateRecord& record, ShareStateStored response, Respond respond);
  [[nodiscard]] bool is_old(const ShareStateValue& state) const;
  void check_next_old_state();
  void on_located(const ShareStateKey& key, const ShareStateLocated& response);

  ShardContext& shard_;
  CoordinatorLog& log_;
  ShareClient& client_;
  std::map<ShareStateKey, ShareStateValue> states_;
  std::map<std::uint64_t, Append> appends_;
  std::uint64_t last_append_ = 0;
  std::size_t undecided_bytes_ = 0;
  ShareStateKey last_checked_;
  std::optional<ShareClient::Token> check_request_;
  MonotonicTime next_check_;
  bool has_warned_of_limit_ = false;
};

}  // namespace millrace::broker
