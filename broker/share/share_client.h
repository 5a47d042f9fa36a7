#pragma once

#include <absl/functional/any_invocable.h>

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "broker/any_response.h"
#include "broker/shard_context.h"
#include "broker/share/messages.h"

namespace millrace::broker {

/// One share group in one partition.
struct SharePartitionId {
  std::string group;
  TopicPartitionId partition;
  friend auto operator<=>(const SharePartitionId&, const SharePartitionId&) = default;
};

/// Sends the requests of a ShareHost's parts, to the shard's partitions and to leaders on any node,
/// and calls their callbacks later. Owned by the ShareHost.
///
/// A request to a leader fails with kCoordinatorNotAvailable after kShareRequestTimeout, or as soon
/// as the leader or the stream to it changes. It may still take effect.
class ShareClient {
 public:
  using Token = std::uint64_t;

  /// `shard` outlives the client.
  explicit ShareClient(ShardContext& shard) : shard_(shard), process_(shard.config.seed) {}

  /// Returns the reply address for a request to a part of this node. `callback` gets the response.
  template <class Response, class Callback>
  ReplyAddress expect(Callback callback) {
    const Token token = tokens_.next();
    local_.emplace(token, [callback = std::move(callback)](AnyResponse response) mutable {
      callback(response.get<Response>());
    });
    return {shard_.index, token};
  }
  /// Sends `request` to the leader of partition `to`.
  template <class Response, class Callback>
  Token send(const TopicPartitionId& to, const SharePartitionId& about, ShareBody request,
             Callback callback) {
    return send_body(to, about, std::move(request),
                     [callback = std::move(callback)](const ShareBody* body) mutable {
                       const auto* const response = std::get_if<Response>(body);
                       callback(response != nullptr
                                    ? *response
                                    : Response{kafka::KafkaError::kCoordinatorNotAvailable});
                     });
  }
  /// Sends a LocateShareState to the group's coordinator.
  template <class Callback>
  Token locate(const SharePartitionId& id, const LocateShareState& request, Callback callback) {
    return send<ShareStateLocated>(coordinator_of(id.group), id, request, std::move(callback));
  }
  /// The request's callback will not be called. Ignores a request that has ended.
  void cancel(Token token);
  /// Sends the response to a request that `node` has sent.
  void respond(NodeId node, ShareMessage request, ShareBody response);

  void on_response(Token token, AnyResponse response);
  /// Handles a response of a leader, on any shard of the node that has sent the request.
  void on_response(ShareMessage response);
  void on_metadata();
  void on_stream_changed(NodeId node);
  void on_tick();

 private:
  /// The argument is null after a failure.
  using OnBody = absl::AnyInvocable<void(const ShareBody*)>;
  struct Sent {
    TopicPartitionId to;
    NodeId leader;
    MonotonicTime deadline;
    OnBody callback;
  };

  Token send_body(const TopicPartitionId& to, const SharePartitionId& about, ShareBody request,
                  OnBody callback);
  [[nodiscard]] TopicPartitionId coordinator_of(const std::string& group) const;
  [[nodiscard]] NodeId leader_of(const TopicPartitionId& id) const;
  template <class Predicate>
  void fail_if(Predicate has_failed);

  ShardContext& shard_;
  /// Tells the responses to this process from those to an earlier one, which had the same tokens.
  const SessionNumber process_;
  TokenSource tokens_{TokenOwner::kShareGroups};
  std::map<Token, absl::AnyInvocable<void(AnyResponse)>> local_;
  std::map<Token, Sent> sent_;
};

}  // namespace millrace::broker
