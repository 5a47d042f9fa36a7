#include "broker/dispatch/request_dispatcher.h"

#include <fmt/format.h>

#include "base/utf8.h"
#include "broker/dispatch/api_table.h"
#include "broker/handler_support/disconnects.h"
#include "broker/handlers/18_api_versions.h"
#include "broker/handlers/36_sasl_authenticate.h"
#include "broker/share/messages.h"

namespace millrace::broker {

RequestDispatcher::RequestDispatcher(ShardContext& shard)
    : shard_(shard), handlers_(shard, api_table()) {}

void RequestDispatcher::on_request(RequestId id, const RequestContext& client, SharedBytes frame) {
  Call call;
  call.id = id;
  call.context = client;
  SaslSession* const sasl = handlers_.clients().sasl(call);
  if (sasl != nullptr && sasl->expects_bare_token()) {
    call.api = find_api(static_cast<std::int16_t>(kafka::ApiKey::kSaslAuthenticate));
    return start_raw_sasl_token(handlers_, std::move(call), frame);
  }
  // Only a certificate gives a client a principal before its first request.
  if (id.sequence == 0 && client.principal != kAnonymous)
    handlers_.clients().report_authentication(
        {client.principal, "SSL", client.client_host, client.listener, ""});
  kafka::Reader reader(std::move(frame));
  auto start = kafka::decode_request_start(reader);
  if (!start)
    return handlers_.close_connection(id, "malformed request header: " + start.error().message);
  call.api = start->api == nullptr ? nullptr : find_api(start->header.request_api_key);
  call.version = start->header.request_api_version;
  call.correlation_id = start->header.correlation_id;
  if (call.api == nullptr) {
    return handlers_.close_connection(
        id, fmt::format("API key {} is not supported{}", start->header.request_api_key,
                        client.is_authenticated ? "" : "; the client is not authenticated"));
  }
  if (auto reason = check_authentication(call, sasl))
    return handlers_.close_connection(id, std::move(*reason));
  if (!start->supported) return reject_version(call);
  // Responses to other clients, such as DescribeGroups, repeat the client id.
  call.context.client_id = as_utf8(start->header.client_id.value_or(""));
  reader.limit_as_request();
  dispatch(std::move(call), reader);
}

std::optional<std::string> RequestDispatcher::check_authentication(const Call& call,
                                                                   SaslSession* sasl) const {
  if (!call.context.is_authenticated && !call.api->before_authentication) {
    return fmt::format(
        "{} before authentication; this listener requires SASL: set "
        "security.protocol to SASL_SSL or SASL_PLAINTEXT in the client",
        call.api->info().name);
  }
  return sasl == nullptr ? std::nullopt : sasl->check_request(call.api->key, shard_.now.mono);
}

void RequestDispatcher::reject_version(const Call& call) {
  if (call.api->key == kafka::ApiKey::kApiVersions)
    return reply_to_unsupported_api_versions(handlers_, call);
  const kafka::ApiInfo& api = call.api->info();
  handlers_.close_connection(
      call.id, fmt::format("UNSUPPORTED_VERSION: {} {} is not served, {} to {} are", api.name,
                           call.version, api.min, api.max));
}

void RequestDispatcher::dispatch(Call call, kafka::Reader& body) {
  ++handlers_.counters().requests[std::string(call.api->info().name)].requests;
  const std::size_t pending = handlers_.pending().size();
  if (!shard_.metadata.is_there() && !call.api->before_authentication) {
    handlers_.close(call, "the node has no metadata yet");
  } else if (pending >= kPendingRequestsMax) {
    handlers_.close(call, fmt::format("{} requests are being handled already", pending));
  } else {
    call.api->start(handlers_, std::move(call), body);
  }
}

void RequestDispatcher::on_connection_closed(ConnectionId connection) {
  handlers_.clients().on_connection_closed(connection);
  handlers_.abandoned_lookups().forget(connection);
  for (const Token token : handlers_.pending().on_connection_closed(connection))
    handlers_.producer_ids().cancel(token);
  handlers_.fetch_sessions().on_connection_closed(connection);
  handlers_.telemetry().on_connection_closed(connection);
  if (handlers_.share_connections().erase(connection) > 0)
    shard_.output.send(kShareSessionShard, ShareConnectionClosed{{shard_.index, connection}});
}

void RequestDispatcher::on_command_done(CommandDone& done) {
  if (handlers_.producer_ids().has_requested(done.token))
    return handlers_.producer_ids().on_allocated(done);
  on_response(done.token, AnyResponse::of(done));
}

void RequestDispatcher::on_password_checked(PasswordChecked& checked) {
  handlers_.clients().password_checks().on_checked();
  on_response(checked.token, AnyResponse::of(checked));
}

void RequestDispatcher::on_records_checked(RecordsChecked checked) {
  auto released = handlers_.record_checks().on_checked(std::move(checked));
  if (released.refusal) on_response(released.refusal->token, AnyResponse::of(*released.refusal));
  for (AppendRequest& append : released.appends) {
    const ShardIndex owner = shard_.owner_of(append.id);
    shard_.output.send(owner, std::move(append));
  }
}

void RequestDispatcher::on_tick() {
  handlers_.pending().on_tick(shard_.now.mono);
  close_after_abandoned_lookups(handlers_);
  const ZoneTrafficTables bytes = std::exchange(handlers_.zone_traffic(), {});
  if (!bytes.topics.empty() && shard_.config.add_zone_traffic)
    shard_.config.add_zone_traffic(bytes);
}

void RequestDispatcher::on_metadata() {
  auto& topics = handlers_.counters().topics;
  for (const auto& [before, after] : shard_.metadata.topic_changes()) {
    if (after != nullptr) continue;
    if (const auto deleted = topics.extract(before->name)) topics[""].add(deleted.mapped());
  }
  const controller::MetadataImage& image = shard_.metadata.image();
  if (Authorizer* const authorizer = shard_.config.authorizer)
    authorizer->on_acls(image.acls(), image.version_level() >= controller::kAclNetworksVersion);
  close_revoked_sessions();
  handlers_.pending().on_metadata();
}

void RequestDispatcher::close_revoked_sessions() {
  for (const auto& [connection, user] : handlers_.clients().revoke_outdated_sessions()) {
    // A client that changes its own password first gets that response, which closes the connection.
    const Call* const pending = handlers_.pending().only_call_of(connection);
    if (pending != nullptr && alters_credentials(*pending)) continue;
    handlers_.close_connection({connection, kNoRequest},
                               fmt::format("user '{}' was deleted or has another password", user));
  }
}

void RequestDispatcher::finish_event() {
  if (auto check = handlers_.clients().password_checks().take_next())
    shard_.output.password_check = std::move(check);
  if (auto check = handlers_.record_checks().take_next())
    shard_.output.record_check = std::move(check);
  for (AuditReport& report : handlers_.audit().take())
    shard_.output.reports.emplace_back(std::move(report));
}

ShardCounters RequestDispatcher::counters() {
  ShardCounters counters = handlers_.counters();
  counters.denials = handlers_.audit().denials();
  return counters;
}

std::string RequestDispatcher::describe() {
  return fmt::format("{} client sessions, {} pending requests, {} fetches waiting, {}",
                     handlers_.clients().size(), handlers_.pending().size(),
                     handlers_.counters().pending_fetch, handlers_.fetch_sessions().describe());
}

}  // namespace millrace::broker
