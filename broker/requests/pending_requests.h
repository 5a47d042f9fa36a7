#pragma once

#include <absl/container/flat_hash_map.h>

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "base/clock.h"
#include "broker/requests/pending_request.h"

namespace millrace::broker {

/// The requests of one shard's clients that wait for a response, a metadata image or a deadline. A
/// request stays here until it has replied or its connection has closed. Owned by the
/// HandlerContext.
class PendingRequests {
 public:
  /// `context` outlives this object, and is passed to the callbacks of each pending request.
  explicit PendingRequests(HandlerContext& context) : context_(context) {}

  Token next_token() { return ++last_token_; }
  void add(Token token, std::unique_ptr<PendingRequest> request,
           std::optional<MonotonicTime> deadline = std::nullopt);
  /// Replaces the deadline of a pending request.
  void set_deadline(Token token, MonotonicTime deadline);
  /// Subscribes the request to metadata: its on_metadata() is called for every new image.
  void await_metadata(Token token) { awaiting_metadata_.insert(token); }

  /// Passes the response to the request with this token, or drops the response if that request is
  /// no longer pending.
  void on_response(Token token, AnyResponse response);
  void on_metadata();
  void on_tick(MonotonicTime now);
  /// Removes the connection's requests, and returns their tokens.
  std::set<Token> on_connection_closed(ConnectionId connection);

  [[nodiscard]] bool has_request_of(ConnectionId connection) const;
  /// Returns the connection's only pending request, or null if there are none or several.
  [[nodiscard]] const Call* only_call_of(ConnectionId connection) const;
  [[nodiscard]] std::optional<MonotonicTime> next_deadline() const;
  [[nodiscard]] std::size_t size() const { return requests_.size(); }

 private:
  struct Entry {
    std::unique_ptr<PendingRequest> request;
    std::optional<MonotonicTime> deadline;
  };

  void remove(Token token);

  HandlerContext& context_;
  Token last_token_ = 0;
  absl::flat_hash_map<Token, Entry> requests_;  // never iterated
  std::map<ConnectionId, std::set<Token>> by_connection_;
  std::set<std::pair<MonotonicTime, Token>> deadlines_;
  std::set<Token> awaiting_metadata_;
};

}  // namespace millrace::broker
