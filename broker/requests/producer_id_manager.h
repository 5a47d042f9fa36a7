#pragma once

#include <cstdint>
#include <optional>
#include <set>

#include "broker/requests/pending_requests.h"
#include "broker/shard_context.h"

namespace millrace::broker {

/// Hands out producer ids from the block that the controller has allocated to this shard, and
/// requests the next block. Ids that are unused at a restart are lost, which is harmless: there are
/// 2^63. Owned by the HandlerContext.
class ProducerIdManager {
 public:
  /// Both arguments outlive the manager.
  ProducerIdManager(ShardContext& shard, PendingRequests& pending)
      : shard_(shard), pending_(pending) {}

  /// Returns the next unused producer id, or nullopt if the block is used up.
  std::optional<ProducerId> take();
  /// Makes the pending request with this token wait for a producer id. The request receives one
  /// CommandDone, either with an error or as soon as take() can return an id.
  void await(Token token);
  void cancel(Token token) { waiting_.erase(token); }

  /// Returns whether `token` identifies the manager's in-flight request for a block of ids.
  [[nodiscard]] bool has_requested(Token token) const { return token == command_token_; }
  void on_allocated(CommandDone& done);

 private:
  void maybe_request_block();

  ShardContext& shard_;
  PendingRequests& pending_;
  std::int64_t next_ = 0;
  std::int64_t end_ = 0;
  Token command_token_ = 0;  // 0 while no command is in flight
  std::set<Token> waiting_;
};

}  // namespace millrace::broker
