#include "broker/mirror/source_connection.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/version.h"
#include "broker/mirror/mirror_limits.h"
#include "proto/kafka/messages/api_versions.h"

namespace millrace::broker {

namespace {

/// Kafka has this version of ApiVersions since 2.0, and MSK Serverless may have no earlier one.
constexpr std::int16_t kFirstApiVersionsVersion = 2;

/// Returns the version to try next if `body` is the refusal of an ApiVersions request. A refusal is
/// in version 0, and may list the broker's versions (KIP-511).
std::optional<std::int16_t> version_after_refusal(kafka::Reader body) {
  const auto refusal = kafka::ApiVersionsResponse::decode(body, 0);
  if (!refusal || refusal->error_code != kafka::KafkaError::kUnsupportedVersion)
    return std::nullopt;
  for (const auto& api : refusal->api_keys) {
    if (api.api_key == static_cast<std::int16_t>(kafka::ApiKey::kApiVersions))
      return std::clamp<std::int16_t>(api.max_version, 0,
                                      kafka::api_info(kafka::ApiKey::kApiVersions).max);
  }
  return 0;
}

}  // namespace

void SourceConnection::enqueue(Request request) {
  queue_.push_back(std::move(request));
  send_next();
}

void SourceConnection::send_next() {
  if (is_in_flight_ || unsendable_ || queue_.empty()) return;
  correlation_id_ = correlation_id_ % INT32_MAX + 1;
  const auto encode = [this]() -> Result<BytesChain> {
    if (offered_.empty()) {
      if (!id_) version_ = kFirstApiVersionsVersion;
      return kafka::encode_request(
          correlation_id_, kClientId, version_,
          kafka::ApiVersionsRequest{kClientId, std::string(program_version())});
    }
    ASSIGN_OR_RETURN(version_, version_for(queue_.front()));
    return queue_.front().encode(correlation_id_, version_);
  };
  Result<BytesChain> frame = encode();
  if (!frame) {
    unsendable_ = std::move(frame).error();
    return;
  }
  if (!id_) {
    id_ = context_.last_connection = SourceConnectionId(context_.last_connection.value() + 1);
    context_.connections.emplace(*id_, this);
  }
  is_in_flight_ = true;
  sent_at_ = context_.now();
  context_.shard.output.source_requests.push_back({*id_, mirror_, broker_, std::move(*frame)});
}

Result<std::int16_t> SourceConnection::version_for(const Request& request) const {
  if (const auto offered = offered_.find(static_cast<std::int16_t>(request.key));
      offered != offered_.end()) {
    const std::int16_t highest = std::min(request.versions.max, offered->second.max);
    if (highest >= std::max(request.versions.min, offered->second.min)) return highest;
  }
  return fail(ErrorCode::kUnsupportedVersion,
              fmt::format("{} has no {} request in versions {} to {}; a source has to be Kafka 2.1 "
                          "or later, and the address that of a listener for clients",
                          name(), kafka::api_info(request.key).name, request.versions.min,
                          request.versions.max));
}

void SourceConnection::on_response(Result<SharedBytes> frame) {
  if (!std::exchange(is_in_flight_, false)) return;
  if (offered_.empty()) {
    if (const Status learned = learn_versions(std::move(frame)); !learned)
      return fail_all(learned.error());
    return send_next();
  }
  Result<kafka::Reader> body = open_response(std::move(frame), queue_.front().key);
  if (!body) return fail_all(body.error());
  const Request request = std::move(queue_.front());
  queue_.pop_front();
  request.complete(std::move(body), version_);
  send_next();
}

Result<kafka::Reader> SourceConnection::open_response(Result<SharedBytes> frame,
                                                      kafka::ApiKey key) const {
  if (!frame) return fail(std::move(frame).error());
  kafka::Reader reader(std::move(*frame));
  const auto header = kafka::decode_response_header(reader, kafka::api_info(key), version_);
  if (!header) return fail(malformed(header.error()));
  if (header->correlation_id != correlation_id_)
    return fail(malformed({ErrorCode::kMalformed, "it is the response to another request"}));
  return reader;
}

Status SourceConnection::learn_versions(Result<SharedBytes> frame) {
  ASSIGN_OR_RETURN(auto reader, open_response(std::move(frame), kafka::ApiKey::kApiVersions));
  if (const auto next = version_after_refusal(reader)) {
    if (version_ != kFirstApiVersionsVersion || *next == version_)
      return fail(ErrorCode::kUnsupportedVersion,
                  name() + " accepts no known version of ApiVersions; check the port");
    version_ = *next;
    return {};
  }
  const auto response = kafka::ApiVersionsResponse::decode(reader, version_);
  if (!response) return fail(malformed(response.error()));
  for (const auto& api : response->api_keys)
    offered_[api.api_key] = {api.min_version, api.max_version};
  if (offered_.empty()) return fail(malformed({ErrorCode::kMalformed, "it lists no API"}));
  return {};
}

void SourceConnection::on_tick() {
  if (unsendable_) return fail_all(*std::exchange(unsendable_, std::nullopt));
  if (!is_in_flight_ || context_.now() - sent_at_ < kSourceRequestTimeout) return;
  fail_all({ErrorCode::kTimedOut, fmt::format("{} has not responded within {} s", name(),
                                              kSourceRequestTimeout.count())});
}

bool SourceConnection::is_unused() const {
  return is_idle() && context_.now() - sent_at_ >= kSourceConnectionIdleTime;
}

void SourceConnection::fail_all(const Error& error) {
  close();
  for (const Request& request : std::exchange(queue_, {})) request.complete(fail(error), 0);
}

void SourceConnection::close() {
  is_in_flight_ = false;
  offered_.clear();
  if (!id_) return;
  context_.connections.erase(*id_);
  context_.shard.output.closed_source_connections.push_back(*std::exchange(id_, std::nullopt));
}

std::string SourceConnection::name() const {
  return broker_ ? "the source's broker " + to_string(*broker_) : "the source's bootstrap server";
}

Error SourceConnection::malformed(const Error& cause) const {
  return {ErrorCode::kMalformed,
          fmt::format("{} has sent a response that cannot be read: {}", name(), cause.message)};
}

}  // namespace millrace::broker
