#include "broker/handlers/36_sasl_authenticate.h"

#include "broker/handler_support/authentication_failure.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;
using kafka::SaslAuthenticateResponse;

constexpr std::int16_t kBareTokens = -1;  // in place of a version

BytesChain chain_of(std::string_view text) {
  return BytesChain(SharedBytes::copy_of(as_bytes(text)));
}

/// Handles one SASL token. The request is pending only while a password or an access token is
/// checked.
class PendingSaslAuthenticate final : public PendingRequest {
 public:
  PendingSaslAuthenticate(Call call, Token token)
      : PendingRequest(std::move(call)), token_(token) {}

  /// Replies to the client and returns true, or starts a check and returns false.
  bool take(HandlerContext& context, SaslStep step) {
    if (auto* const job = std::get_if<PasswordJob>(&step)) {
      job->token = token_;
      context.clients().password_checks().add(std::move(*job));
      return false;
    }
    if (auto* const job = std::get_if<BearerTokenJob>(&step)) {
      context.clients().check_bearer_token(
          {token_, call_.context.listener, std::move(job->access_token)});
      return false;
    }
    if (const auto* const challenge = std::get_if<SaslChallenge>(&step)) {
      answer(context, challenge->token, Duration(0), std::nullopt);
    } else if (auto* const done = std::get_if<SaslSuccess>(&step)) {
      accept(context, std::move(*done));
    } else {
      refuse(context, std::get<SaslFailure>(step));
    }
    return true;
  }

  bool on_any_response(HandlerContext& context, AnyResponse response) override {
    SaslSession& login = *context.clients().sasl(call_);
    const SaslUsers users = context.clients().sasl_users(login);
    if (const auto* const checked = response.get_if<PasswordChecked>())
      return take(context, login.on_checked(*checked, users));
    return take(context, login.on_checked(response.get<BearerTokenChecked>(), users));
  }
  void on_abandoned(HandlerContext& context) override {
    context.clients().password_checks().drop(token_);
  }

 private:
  void answer(HandlerContext& context, std::string_view token, Duration session_lifetime,
              std::optional<std::string> principal) {
    Reply reply;
    reply.principal = std::move(principal);
    if (call_.version == kBareTokens) {
      reply.frame = chain_of(token);
    } else {
      SaslAuthenticateResponse response;
      response.auth_bytes = SharedBytes::copy_of(as_bytes(token));
      response.session_lifetime_ms =
          std::chrono::duration_cast<std::chrono::milliseconds>(session_lifetime).count();
      reply.frame = kafka::encode_response(call_.correlation_id, call_.version, response).value();
    }
    context.send_reply(call_, std::move(reply));
  }

  void accept(HandlerContext& context, SaslSuccess done) {
    SaslSession& login = *context.clients().sasl(call_);
    context.clients().report_authentication(
        make_authentication_report(call_, login.mechanism(), done.login.user));
    auto principal = "User:" + done.login.user;
    login.complete_authentication(std::move(done.login), context.now().mono);
    answer(context, done.token, login.session_lifetime_max().value_or(Duration(0)),
           std::move(principal));
  }

  void refuse(HandlerContext& context, const SaslFailure& refusal) {
    const auto mechanism = context.clients().sasl(call_)->mechanism();
    BytesChain told;
    if (call_.version != kBareTokens && !refusal.is_temporary) {
      SaslAuthenticateResponse response;
      response.error_code = KafkaError::kSaslAuthenticationFailed;
      response.error_message = fmt::format(
          "authentication with {} failed: {}", mechanism,
          refusal.is_visible_to_client ? refusal.reason : "wrong user name or password");
      told = kafka::encode_response(call_.correlation_id, call_.version, response).value();
    }
    fail_authentication(context, call_, mechanism, refusal, std::move(told));
  }

  const Token token_;
};

void take_token(HandlerContext& context, SaslSession& login, Call call, const SharedBytes& bytes) {
  if (!context.metadata().is_there()) {
    context.close(call, "the node has no metadata yet");
    return;
  }
  const Token token = context.pending().next_token();
  auto step = login.on_token(as_text(bytes.view()), context.clients().sasl_users(login));
  auto authenticating = std::make_unique<PendingSaslAuthenticate>(std::move(call), token);
  auto& running = *authenticating;
  if (!running.take(context, std::move(step)))
    context.pending().add(token, std::move(authenticating));
}

}  // namespace

void start_sasl_authenticate(HandlerContext& context, Call call,
                             kafka::SaslAuthenticateRequest request) {
  SaslSession* const login = context.clients().sasl(call);
  if (login != nullptr && login->is_in_exchange()) {
    take_token(context, *login, std::move(call), request.auth_bytes);
  } else if (login != nullptr && !login->login()) {
    context.close(call, "SaslAuthenticate before SaslHandshake");
  } else {
    SaslAuthenticateResponse response;
    response.error_code = KafkaError::kIllegalSaslState;
    response.error_message = login == nullptr
                                 ? "this listener does not use SASL: set security.protocol "
                                   "to SSL or PLAINTEXT in the client"
                                 : "the client is already authenticated";
    context.reply(call, response);
  }
}

void start_raw_sasl_token(HandlerContext& context, Call call, const SharedBytes& token) {
  call.version = kBareTokens;
  SaslSession& login = *context.clients().sasl(call);
  if (auto reason = login.check_request(call.api->key, context.now().mono)) {
    context.close(call, std::move(*reason));
    return;
  }
  take_token(context, login, std::move(call), token);
}

}  // namespace millrace::broker
