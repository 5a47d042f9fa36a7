#pragma once

#include <cstddef>
#include <cstdint>

#include "base/ids.h"
#include "broker/ports.h"

namespace millrace::broker {

/// Where a partition or a coordinator sends its response to an internal request. The response
/// carries the token back.
struct ReplyAddress {
  ShardIndex shard;
  std::uint64_t token = 0;
};

/// Matches the shard messages that are responses. Only responses have a `token` field.
template <class Message>
concept IsResponse = requires(Message message) { message.token; };

/// The parts of a shard that send internal requests. The highest byte of a token names the part
/// that receives the response.
enum class TokenOwner : std::uint8_t {
  kClientRequests = 0,
  kGroupCoordinators,
  kGroupStoreUpdater,
  kTransactionCoordinators,
  kMarkerWriter,
  kMirrors,
  kShareGroups,
  kShareHomes,
  kTier,
};

inline constexpr int kTokenOwnerShift = 56;

[[nodiscard]] constexpr TokenOwner owner_of_token(std::uint64_t token) {
  return static_cast<TokenOwner>(token >> kTokenOwnerShift);
}

/// Generates the tokens for the internal requests of one TokenOwner.
class TokenSource {
 public:
  explicit TokenSource(TokenOwner owner)
      : last_(static_cast<std::uint64_t>(owner) << kTokenOwnerShift) {}
  std::uint64_t next() { return ++last_; }

 private:
  std::uint64_t last_;
};

/// Returns the shard that owns a partition. The result is the same in every process and after
/// every restart.
ShardIndex shard_of(const TopicPartitionId& id, std::size_t shard_count);

}  // namespace millrace::broker
