#pragma once

#include <functional>
#include <map>

#include "broker/any_response.h"
#include "broker/remote/tier_io.h"
#include "broker/shard_context.h"

namespace millrace::broker {

/// The requests of tiered storage and backups to the controller and the group coordinators. Owned
/// by the TierHost.
class TierRequests {
 public:
  using OnResult = std::function<void(const controller::CommandResult&)>;

  /// Both arguments outlive this object.
  TierRequests(ShardContext& shard, TierIo& io) : shard_(shard), io_(io) {}

  /// Returns the address for a request whose response goes to `done`.
  ReplyAddress expect(const CallbackScope& scope, std::function<void(AnyResponse)> done);
  /// Calls `done` when the shard's image contains the command's effect.
  void submit(const CallbackScope& scope, controller::Command command, OnResult done);

  void on_response(std::uint64_t token, AnyResponse response);
  void on_metadata();

 private:
  ShardContext& shard_;
  TierIo& io_;
  std::map<std::uint64_t, std::function<void(AnyResponse)>> handlers_;
  std::multimap<Offset, std::function<void()>> awaiting_metadata_;
};

}  // namespace millrace::broker
