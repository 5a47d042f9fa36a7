#pragma once

#include <optional>
#include <string>

#include "broker/requests/handler_context.h"

namespace millrace::broker {

/// Dispatches the client requests of one shard. The dispatcher decodes the header of each client
/// request, checks that the connection may send it, and calls the API's handler from api_table().
/// The dispatcher also passes internal responses, new metadata images and ticks to pending
/// requests. Owned by the Shard.
class RequestDispatcher {
 public:
  /// `shard` outlives the dispatcher.
  explicit RequestDispatcher(ShardContext& shard);

  void on_request(RequestId id, const RequestContext& client, SharedBytes frame);
  void on_connection_closed(ConnectionId connection);
  void on_response(Token token, AnyResponse response) {
    handlers_.pending().on_response(token, response);
  }
  void on_watch_fired(WatchFired& fired) {
    on_response(handlers_.fetch_sessions().on_watch_fired(fired), AnyResponse::of(fired));
  }
  void on_command_done(CommandDone& done);
  void on_password_checked(PasswordChecked& checked);
  bool try_admit_handshake() { return handlers_.clients().password_checks().try_admit_handshake(); }
  void on_records_checked(RecordsChecked checked);
  void on_metadata();
  void on_tick();
  /// Adds the next password check, the next record check and the audit reports to the shard's
  /// output. The Shard calls this function after each event, before draining the output.
  void finish_event();

  [[nodiscard]] std::optional<MonotonicTime> next_deadline() {
    return handlers_.pending().next_deadline();
  }
  /// Returns the counters that request handling maintains. The Shard fills in the other fields.
  [[nodiscard]] ShardCounters counters();
  [[nodiscard]] const std::map<std::string, TopicCounters>& topic_counters() {
    return handlers_.counters().topics;
  }
  [[nodiscard]] ShardMemory::Use recompression_memory() {
    const MemoryBudget& batches = handlers_.record_checks().recompression_memory();
    return {batches.used() + handlers_.zstd().memory_bytes(), batches.limit()};
  }
  [[nodiscard]] std::string describe();

 private:
  /// Returns the reason if the connection's authentication state forbids this request, and
  /// otherwise nullopt.
  std::optional<std::string> check_authentication(const Call& call, SaslSession* sasl) const;
  void reject_version(const Call& call);
  void dispatch(Call call, kafka::Reader& body);
  void close_revoked_sessions();

  ShardContext& shard_;
  HandlerContext handlers_;
};

}  // namespace millrace::broker
