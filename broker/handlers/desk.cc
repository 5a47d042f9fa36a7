#include "broker/handlers/desk.h"

#include <absl/strings/escaping.h>

#include <chrono>

#include "base/utf8.h"
#include "broker/handlers/18_api_versions.h"
#include "broker/handlers/36_sasl_authenticate.h"

namespace millrace::broker {
namespace {

bool changes_users(const Call& call) {
  return call.api->key == kafka::ApiKey::kAlterUserScramCredentials;
}

}  // namespace

Desk::Desk(ShardIndex self, const ShardConfig& config, MetadataView& metadata, ShardOutput& output)
    : self_(self),
      config_(config),
      metadata_(metadata),
      sessions_(Random(config.seed), kFetchSessionsMax, kFetchSessionPartitionsMax),
      output_(output) {}

void Desk::on_request(RequestId id, const RequestContext& context, SharedBytes frame) {
  SaslSession* const login = sasl(id.connection, context.listener);
  if (login != nullptr && login->expects_bare_token()) {
    take_bare_token(*this, id, context, frame);
    return;
  }
  // Only a certificate names a client before its first request.
  if (id.sequence == 0 && context.principal != kAnonymous)
    report_login({context.principal, "SSL", context.client_host, context.listener, ""});
  kafka::Reader reader(std::move(frame));
  auto start = kafka::decode_request_start(reader);
  if (!start) {
    refuse(id, "malformed request header: " + start.error().message);
    return;
  }
  Call call;
  call.id = id;
  call.context = context;
  call.api = start->api == nullptr ? nullptr : find_api(start->header.request_api_key);
  call.version = start->header.request_api_version;
  call.correlation_id = start->header.correlation_id;
  if (call.api == nullptr) {
    refuse(id, fmt::format("API key {} is not there{}", start->header.request_api_key,
                           context.is_authenticated ? "" : "; the client is not authenticated"));
    return;
  }
  if (!context.is_authenticated && !call.api->before_authentication) {
    refuse(id, fmt::format("{} before authentication; this listener asks for a login: set "
                           "security.protocol to SASL_SSL or SASL_PLAINTEXT in the client",
                           call.api->info().name));
    return;
  }
  if (login != nullptr) {
    if (auto reason = login->why_out_of_turn(call.api->key, now_.mono)) {
      refuse(id, std::move(*reason));
      return;
    }
  }
  if (!start->supported) {
    if (call.api->key == kafka::ApiKey::kApiVersions) {
      answer_unknown_api_versions(*this, call);
    } else {
      refuse(id, fmt::format("UNSUPPORTED_VERSION: {} {} is not served, {} to {} are",
                             call.api->info().name, call.version, call.api->info().min,
                             call.api->info().max));
    }
    return;
  }
  call.context.client_id = as_utf8(start->header.client_id.value_or(""));  // others are told of it
  reader.limit_as_request();
  dispatch(std::move(call), reader);
}

void Desk::dispatch(Call call, kafka::Reader& body) {
  RequestCounters& counted = counters_.requests[std::string(call.api->info().name)];
  ++counted.requests;
  if (!metadata_.is_there() && !call.api->before_authentication) {
    close(call, "the node has no metadata yet");
  } else if (running_.size() >= kRunningRequestsMax) {
    close(call, fmt::format("{} requests are being handled already", running_.size()));
  } else {
    call.api->start(*this, std::move(call), body);
  }
}

void Desk::refuse(RequestId id, std::string reason) {
  output_.replies.emplace_back(id, Reply{Reply::Kind::kClose, {}, std::move(reason)});
}

void Desk::close(const Call& call, std::string reason) {
  ++counters_.requests[std::string(call.api->info().name)].errors;
  send(call, {Reply::Kind::kClose, {}, std::move(reason)});
}

void Desk::send_frame(const Call& call, Result<BytesChain> frame) {
  if (frame) {
    send(call, {Reply::Kind::kSend, std::move(*frame), {}});
  } else {
    close(call, "the response cannot be encoded: " + frame.error().message);
  }
}

void Desk::send(const Call& call, Reply reply) {
  if (changes_users(call)) {
    const SaslSession* const login = sasl(call);
    reply.is_last = login != nullptr && login->is_revoked();
  }
  output_.replies.emplace_back(call.id, std::move(reply));
}

void Desk::keep(Token token, std::unique_ptr<Running> running,
                std::optional<MonotonicTime> deadline) {
  connections_[running->call().id.connection].running.insert(token);
  const auto [place, is_new] = running_.emplace(token, Kept{std::move(running), std::nullopt});
  CHECK(is_new);
  if (deadline) set_deadline(token, deadline);
}

void Desk::set_deadline(Token token, std::optional<MonotonicTime> deadline) {
  const auto found = running_.find(token);
  CHECK(found != running_.end());
  if (found->second.deadline) deadlines_.erase({*found->second.deadline, token});
  found->second.deadline = deadline;
  if (deadline) deadlines_.emplace(*deadline, token);
}

void Desk::forget(Token token) {
  const auto found = running_.find(token);
  CHECK(found != running_.end());
  if (found->second.deadline) deadlines_.erase({*found->second.deadline, token});
  awaiting_metadata_.erase(token);
  awaiting_producer_ids_.erase(token);
  const auto connection = connections_.find(found->second.running->call().id.connection);
  if (connection != connections_.end()) connection->second.running.erase(token);
  running_.erase(found);
}

bool Desk::try_wait_for_data() {
  if (counters_.pending_fetch >= kWaitingFetchesMax) return false;
  ++counters_.pending_fetch;
  return true;
}

void Desk::on_connection_closed(ConnectionId connection) {
  const auto found = connections_.find(connection);
  if (found == connections_.end()) return;
  const std::set<Token> tokens = std::move(found->second.running);
  connections_.erase(found);
  for (const Token token : tokens) {
    running_.at(token).running->on_abandoned(*this);
    forget(token);
  }
}

SaslSession* Desk::sasl(ConnectionId connection, const std::string& listener) {
  if (config_.sasl == nullptr) return nullptr;
  const auto found = config_.sasl->listeners.find(listener);
  if (found == config_.sasl->listeners.end()) return nullptr;
  auto& session = connections_[connection].sasl;
  if (!session) session = std::make_unique<SaslSession>(found->second);
  return session.get();
}

SaslUsers Desk::sasl_users(const SaslSession& session) const {
  return {*metadata_.image().scram_credentials(), session.listener(), config_.sasl->secret};
}

std::string Desk::next_nonce() {
  const auto bytes = scram_hmac(ScramHash::kSha256, config_.sasl->secret,
                                fmt::format("nonce {} {}", self_.value(), ++nonces_));
  return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

void Desk::on_password_checked(PasswordChecked& checked) {
  passwords_.on_checked();
  on_answer(checked.token, checked);
}

void Desk::on_records_checked(RecordsChecked checked) {
  auto released = record_checks_.on_checked(std::move(checked));
  if (released.refusal) on_answer(released.refusal->token, *released.refusal);
  for (AppendAsk& append : released.appends) {
    const ShardIndex owner = owner_of(append.id);
    ask(owner, std::move(append));
  }
}

void Desk::report_login(LoginReport report) {
  auto& counted = counters_.logins[report.mechanism];
  ++(report.refusal.empty() ? counted.accepted : counted.refused);
  output_.logins.push_back(std::move(report));
}

/// Ends the sessions of users that are gone or have another password.
void Desk::end_logins_without_credential() {
  if (config_.sasl == nullptr || credentials_ == metadata_.image().scram_credentials()) return;
  credentials_ = metadata_.image().scram_credentials();
  for (const auto& [id, connection] : connections_) {
    const auto* const login =
        connection.sasl && connection.sasl->login() ? &*connection.sasl->login() : nullptr;
    if (login == nullptr || still_hold(login->credentials, *credentials_)) continue;
    connection.sasl->revoke();
    // A client that changes its own password gets that answer, which ends the connection.
    if (connection.running.size() == 1 &&
        changes_users(running_.at(*connection.running.begin()).running->call()))
      continue;
    refuse({id, kNoRequest},
           fmt::format("user '{}' was deleted or has another password", login->user));
  }
}

void Desk::finish_event() {
  output_.password_check = passwords_.take_next();
  output_.record_check = record_checks_.take_next();
  output_.audit = audit_.take();
}

TopicCounters& Desk::topic_counters(const std::string& topic) {
  if (const auto found = counters_.topics.find(topic); found != counters_.topics.end())
    return found->second;
  // A request may outlive its topic.
  return counters_.topics[metadata_.image().topic(topic) == nullptr ? std::string() : topic];
}

void Desk::on_metadata() {
  for (const auto& [before, after] : metadata_.topic_changes()) {
    if (after != nullptr) continue;
    if (const auto deleted = counters_.topics.extract(before->name))
      counters_.topics[""].add(deleted.mapped());
  }
  if (config_.authorizer != nullptr)
    config_.authorizer->on_acls(metadata_.image().acls(), metadata_.image().version_level() >=
                                                              controller::kAclNetworksVersion);
  end_logins_without_credential();
  const std::set<Token> waiting = awaiting_metadata_;
  for (const Token token : waiting) {
    if (running_.at(token).running->on_metadata(*this)) forget(token);
  }
}

void Desk::await_producer_ids(Token token) {
  awaiting_producer_ids_.insert(token);
  ask_for_producer_ids();
}

void Desk::ask_for_producer_ids() {
  if (producer_ids_asked_ != 0) return;
  const controller::Broker* const self = metadata_.image().broker(config_.node_id);
  producer_ids_asked_ = next_token();
  submit(producer_ids_asked_,
         controller::Command{controller::AllocateProducerIds{
             config_.node_id, self == nullptr ? kNoBrokerEpoch : self->epoch}});
}

void Desk::on_command_done(CommandDone done) {
  if (done.token != producer_ids_asked_) {
    on_answer(done.token, done);
    return;
  }
  producer_ids_asked_ = 0;
  if (done.result->error) {
    const std::set<Token> waiting = std::exchange(awaiting_producer_ids_, {});
    for (const Token token : waiting) on_answer(token, done);
    return;
  }
  producer_ids_.refill(done.result->first_producer_id, done.result->producer_ids);
  // Only as many as there are ids: with many waiting, waking all for every block would be
  // quadratic.
  while (producer_ids_.left() > 0 && !awaiting_producer_ids_.empty()) {
    const Token token = *awaiting_producer_ids_.begin();
    awaiting_producer_ids_.erase(awaiting_producer_ids_.begin());
    on_answer(token, done);
  }
  if (!awaiting_producer_ids_.empty()) ask_for_producer_ids();
}

void Desk::on_tick() {
  while (!deadlines_.empty() && deadlines_.begin()->first <= now_.mono) {
    const Token token = deadlines_.begin()->second;
    set_deadline(token, std::nullopt);
    if (running_.at(token).running->on_deadline(*this)) forget(token);
  }
}

std::optional<MonotonicTime> Desk::next_deadline() const {
  if (deadlines_.empty()) return std::nullopt;
  return deadlines_.begin()->first;
}

std::string Desk::describe() const {
  return fmt::format("{} connections, {} requests running, {} fetches waiting, {}",
                     connections_.size(), running_.size(), counters_.pending_fetch,
                     sessions_.describe());
}

}  // namespace millrace::broker
