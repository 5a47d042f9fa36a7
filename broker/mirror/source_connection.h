#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "broker/mirror/mirror_context.h"
#include "proto/kafka/codec/frame.h"

namespace millrace::broker {

/// The versions of an API that a request can use, both included.
struct ApiVersionRange {
  std::int16_t min = 0;
  std::int16_t max = 0;
};

/// The requests of a mirror to one broker of its source: they are sent one at a time and in order,
/// in the highest version that both sides have. An error fails all waiting requests, and the next
/// request opens a new connection.
///
/// A callback runs at most once, never inside send(), and not after the object is destroyed. It may
/// send further requests, but must not destroy the object.
class SourceConnection {
 public:
  /// Without `broker`, the connection goes to a bootstrap server.
  SourceConnection(MirrorContext& context, std::string mirror, std::optional<HostPort> broker)
      : context_(context), mirror_(std::move(mirror)), broker_(std::move(broker)) {}
  ~SourceConnection() { close(); }
  SourceConnection(const SourceConnection&) = delete;
  SourceConnection& operator=(const SourceConnection&) = delete;

  /// `make(version)` returns the request.
  template <class Response, class Make>
  void send(ApiVersionRange versions, Make make, std::function<void(Result<Response>)> done) {
    enqueue({Response::kApiKey, versions,
             [make = std::move(make)](std::int32_t correlation_id, std::int16_t version) {
               return kafka::encode_request(correlation_id, kClientId, version, make(version));
             },
             [this, done = std::move(done)](Result<kafka::Reader> body, std::int16_t version) {
               if (!body) return done(fail(std::move(body).error()));
               Result<Response> response = Response::decode(*body, version);
               if (!response) response = fail(malformed(response.error()));
               done(std::move(response));
             }});
  }

  void on_response(Result<SharedBytes> frame);
  void on_tick();

  [[nodiscard]] bool is_idle() const { return queue_.empty(); }
  [[nodiscard]] bool is_unused() const;
  /// False while the connection is closed.
  [[nodiscard]] bool offers(kafka::ApiKey key) const {
    return offered_.contains(static_cast<std::int16_t>(key));
  }

 private:
  static constexpr const char* kClientId = "millrace-mirror";

  struct Request {
    kafka::ApiKey key;
    ApiVersionRange versions;
    std::function<Result<BytesChain>(std::int32_t correlation_id, std::int16_t version)> encode;
    std::function<void(Result<kafka::Reader> body, std::int16_t version)> complete;
  };

  void enqueue(Request request);
  void send_next();
  [[nodiscard]] Result<std::int16_t> version_for(const Request& request) const;
  Result<kafka::Reader> open_response(Result<SharedBytes> frame, kafka::ApiKey key) const;
  Status learn_versions(Result<SharedBytes> frame);
  void fail_all(const Error& error);
  void close();
  [[nodiscard]] std::string name() const;
  [[nodiscard]] Error malformed(const Error& cause) const;

  MirrorContext& context_;
  const std::string mirror_;
  const std::optional<HostPort> broker_;
  std::optional<SourceConnectionId> id_;
  std::map<std::int16_t, ApiVersionRange> offered_;  // by API key; empty until ApiVersions returns
  std::deque<Request> queue_;                        // the first may be in flight
  bool is_in_flight_ = false;
  std::int16_t version_ = 0;  // of the request in flight
  std::int32_t correlation_id_ = 0;
  MonotonicTime sent_at_ = context_.now();
  std::optional<Error> unsendable_;  // reported with the next tick
};

}  // namespace millrace::broker
