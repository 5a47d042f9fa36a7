#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "broker/any_response.h"
#include "broker/partition/partition.h"
#include "broker/shard_context.h"

namespace millrace::broker {

class SourceConnection;

/// What all mirrors of one shard share. Owned by the MirrorHost, and outlives its other parts.
struct MirrorContext {
  using Partitions = std::map<TopicPartitionId, std::unique_ptr<Partition>>;

  ShardContext& shard;
  const Partitions& partitions;
  /// The open connections to sources; each one adds and removes itself.
  std::map<SourceConnectionId, SourceConnection*> connections{};
  SourceConnectionId last_connection{0};
  /// The handlers of the internal requests in flight, by token; see InternalRequests.
  std::map<std::uint64_t, std::function<void(AnyResponse)>> handlers{};
  TokenSource tokens{TokenOwner::kMirrors};
  std::uint64_t uncommitted_bytes = 0;  // see kUncommittedCopyBytesMax
  std::uint64_t last_ticket = 0;        // see PartitionCopy::begin_request()

  [[nodiscard]] MonotonicTime now() const { return shard.now.mono; }
  [[nodiscard]] const controller::MetadataImage& image() const { return shard.metadata.image(); }
  /// Whether any mirror has created a topic of this name.
  [[nodiscard]] bool has_copy_of(const std::string& name) const {
    const controller::Topic* const topic = image().topic(name);
    return topic != nullptr && topic->mirrored;
  }
};

/// The requests of one object to partitions, coordinators and the controller. Responses that arrive
/// after the object is destroyed are dropped.
class InternalRequests {
 public:
  explicit InternalRequests(MirrorContext& context) : context_(context) {}
  InternalRequests(const InternalRequests&) = delete;
  InternalRequests& operator=(const InternalRequests&) = delete;

  /// Returns the address for a request whose response goes to `handler`.
  template <class Response, class Handler>
  ReplyAddress expect(Handler handler) {
    const std::uint64_t token = context_.tokens.next();
    context_.handlers.emplace(token, [alive = std::weak_ptr(alive_),
                                      handler = std::move(handler)](AnyResponse response) mutable {
      if (!alive.expired()) handler(response.get<Response>());
    });
    return {context_.shard.index, token};
  }

  /// Sends a command to the controller; `handler` receives the CommandResult.
  template <class Handler>
  void submit(controller::Command command, Handler handler) {
    const ReplyAddress reply_to = expect<CommandDone>(
        [handler = std::move(handler)](CommandDone& done) mutable { handler(*done.result); });
    context_.shard.output.commands.emplace_back(reply_to.token, std::move(command));
  }

 private:
  MirrorContext& context_;
  const std::shared_ptr<const bool> alive_ = std::make_shared<const bool>(true);
};

}  // namespace millrace::broker
