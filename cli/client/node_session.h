#pragma once

#include <fmt/format.h>

#include <map>
#include <memory>
#include <string>

#include "cli/client/connection.h"
#include "cli/client/explain.h"
#include "cli/client/properties.h"
#include "proto/kafka/codec/frame.h"

namespace millrace::cli {

/// A connection to one node on which versions were negotiated: every request goes out in the
/// highest version that both sides have. Not thread-safe.
class NodeSession {
 public:
  /// Connects, asks for ApiVersions and logs in where the settings say so, all before `until`.
  /// `timeout` is the user's: what problems speak of, and the limit of each request later.
  static Answer<std::unique_ptr<NodeSession>> open(const Endpoint& endpoint,
                                                   const AddressOrigin& origin,
                                                   const ConnectionSettings& settings,
                                                   std::chrono::milliseconds timeout,
                                                   Deadline until);

  [[nodiscard]] const Endpoint& endpoint() const { return endpoint_; }
  /// False once the node has hung up or left a request unanswered, and when the login is over.
  [[nodiscard]] bool is_usable() const { return !is_expired() && connection_->is_idle(); }
  /// Whether the node wants a new login, which a new session makes.
  [[nodiscard]] bool is_expired() const { return std::chrono::steady_clock::now() >= expires_at_; }
  /// Whether the node has any version of the API that we have.
  [[nodiscard]] bool has(kafka::ApiKey key) const;

  /// Sends the request and waits for its response. `make(version)` builds the request for the
  /// version that was agreed on. `changes`: it may change something on the cluster, which makes a
  /// lost answer a different problem.
  template <class Response, class Make>
  Answer<Response> ask(Make make, bool changes = false) {
    return ask_until<Response>(make, changes, std::chrono::steady_clock::now() + timeout_);
  }

  /// The same for a request on which the node may work for `work_time`.
  template <class Response, class Make>
  Answer<Response> ask_long(Make make, bool changes, std::chrono::milliseconds work_time) {
    return ask_until<Response>(make, changes,
                               std::chrono::steady_clock::now() + work_time + timeout_);
  }

 private:
  struct Range {
    std::int16_t min;
    std::int16_t max;
  };
  NodeSession(std::unique_ptr<Connection> connection, Endpoint endpoint,
              ConnectionSettings settings, std::chrono::milliseconds timeout)
      : connection_(std::move(connection)),
        endpoint_(std::move(endpoint)),
        settings_(std::move(settings)),
        timeout_(timeout) {}

  template <class Response, class Make>
  Answer<Response> ask_until(Make make, bool changes, Deadline deadline) {
    using Request = decltype(make(std::int16_t{}));
    auto version = version_of(Request::kApiKey);
    if (!version) return problem(std::move(version).error());
    const Request request = make(*version);
    const auto id = ++correlation_id_;
    auto frame = kafka::encode_request(id, settings_.client_id, *version, request);
    if (!frame) return problem(unencodable(Request::kName, frame.error()));
    auto reader = exchange(Request::kApiKey, *version, id, *frame, changes, deadline);
    if (!reader) return problem(std::move(reader).error());
    auto response = Response::decode(*reader, *version);
    if (!response) return problem(malformed(Response::kName, response.error()));
    return std::move(*response);
  }

  /// Requires: learn_versions() succeeded, and the settings have SASL.
  Answer<void> authenticate(Deadline deadline);
  Answer<void> agree_on_mechanism(Deadline deadline);
  Answer<SharedBytes> exchange_token(const std::string& token, Deadline deadline);
  ConnectionResult<void> learn_versions(Deadline deadline);
  ConnectionResult<SharedBytes> ask_versions(std::int16_t version, Deadline deadline);
  Answer<std::int16_t> version_of(kafka::ApiKey key) const;
  Answer<kafka::Reader> exchange(kafka::ApiKey key, std::int16_t version, std::int32_t id,
                                 const BytesChain& frame, bool changes, Deadline deadline);
  [[nodiscard]] Problem unencodable(std::string_view message, const Error& error) const;
  [[nodiscard]] Problem malformed(std::string_view message, const Error& error) const;

  std::unique_ptr<Connection> connection_;
  Endpoint endpoint_;
  ConnectionSettings settings_;
  std::chrono::milliseconds timeout_;
  std::map<std::int16_t, Range> versions_;
  std::int32_t correlation_id_ = 0;
  Deadline expires_at_ = Deadline::max();
};

}  // namespace millrace::cli
