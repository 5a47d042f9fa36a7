#include "broker/handlers/36_sasl_authenticate.h"

#include "broker/handlers/refused_login.h"

namespace millrace::broker {
namespace {

using kafka::KafkaError;
using kafka::SaslAuthenticateResponse;

constexpr std::int16_t kBareTokens = -1;  // in place of a version

BytesChain chain_of(std::string_view text) {
  return BytesChain(SharedBytes::copy_of(as_bytes(text)));
}

/// One token until its answer is known; kept while a password is checked.
class Authenticating final : public Running {
 public:
  using Running::on;

  Authenticating(Call call, Token token) : Running(std::move(call)), token_(token) {}

  /// False: it waits for a password.
  bool take(Desk& desk, LoginStep step) {
    if (auto* const job = std::get_if<PasswordJob>(&step)) {
      job->token = token_;
      desk.check_password(std::move(*job));
      return false;
    }
    if (const auto* const challenge = std::get_if<LoginChallenge>(&step)) {
      answer(desk, challenge->token, Duration(0), std::nullopt);
    } else if (auto* const done = std::get_if<LoginDone>(&step)) {
      accept(desk, std::move(*done));
    } else {
      refuse(desk, std::get<LoginRefusal>(step));
    }
    return true;
  }

  bool on(Desk& desk, PasswordChecked& checked) override {
    SaslSession& login = *desk.sasl(call_);
    return take(desk, login.on_checked(checked, desk.sasl_users(login)));
  }
  void on_abandoned(Desk& desk) override { desk.drop_password(token_); }

 private:
  void answer(Desk& desk, std::string_view token, Duration login_time,
              std::optional<std::string> principal) {
    Reply reply;
    reply.principal = std::move(principal);
    if (call_.version == kBareTokens) {
      reply.frame = chain_of(token);
    } else {
      SaslAuthenticateResponse response;
      response.auth_bytes = SharedBytes::copy_of(as_bytes(token));
      response.session_lifetime_ms =
          std::chrono::duration_cast<std::chrono::milliseconds>(login_time).count();
      reply.frame = kafka::encode_response(call_.correlation_id, call_.version, response).value();
    }
    desk.send(call_, std::move(reply));
  }

  void accept(Desk& desk, LoginDone done) {
    SaslSession& login = *desk.sasl(call_);
    desk.report_login(make_login_report(call_, login.mechanism(), done.login.user));
    auto principal = "User:" + done.login.user;
    login.log_in(std::move(done.login), desk.now().mono);
    answer(desk, done.token, login.login_time_max().value_or(Duration(0)), std::move(principal));
  }

  void refuse(Desk& desk, const LoginRefusal& refusal) {
    const auto mechanism = desk.sasl(call_)->mechanism();
    BytesChain told;
    if (call_.version != kBareTokens) {
      SaslAuthenticateResponse response;
      response.error_code = KafkaError::kSaslAuthenticationFailed;
      response.error_message =
          fmt::format("authentication with {} failed: {}", mechanism,
                      refusal.is_told ? refusal.reason : "wrong user name or password");
      told = kafka::encode_response(call_.correlation_id, call_.version, response).value();
    }
    refuse_login(desk, call_, mechanism, refusal, std::move(told));
  }

  const Token token_;
};

void take_token(Desk& desk, SaslSession& login, Call call, const SharedBytes& bytes) {
  if (!desk.metadata().is_there()) {
    desk.close(call, "the node has no metadata yet");
    return;
  }
  const Token token = desk.next_token();
  auto step = login.on_token(as_text(bytes.view()), desk.sasl_users(login));
  auto authenticating = std::make_unique<Authenticating>(std::move(call), token);
  auto& running = *authenticating;
  if (!running.take(desk, std::move(step))) desk.keep(token, std::move(authenticating));
}

}  // namespace

void start_sasl_authenticate(Desk& desk, Call call, kafka::SaslAuthenticateRequest request) {
  SaslSession* const login = desk.sasl(call);
  if (login != nullptr && login->is_in_exchange()) {
    take_token(desk, *login, std::move(call), request.auth_bytes);
  } else if (login != nullptr && !login->login()) {
    desk.close(call, "SaslAuthenticate before SaslHandshake");
  } else {
    SaslAuthenticateResponse response;
    response.error_code = KafkaError::kIllegalSaslState;
    response.error_message = login == nullptr
                                 ? "this listener does not ask for SASL: set security.protocol "
                                   "without it in the client"
                                 : "the client has logged in already";
    desk.reply(call, response);
  }
}

void take_bare_token(Desk& desk, RequestId id, const RequestContext& context,
                     const SharedBytes& token) {
  Call call;
  call.id = id;
  call.context = context;
  call.api = find_api(static_cast<std::int16_t>(kafka::ApiKey::kSaslAuthenticate));
  call.version = kBareTokens;
  SaslSession& login = *desk.sasl(call);
  if (auto reason = login.why_out_of_turn(call.api->key, desk.now().mono)) {
    desk.close(call, std::move(*reason));
    return;
  }
  take_token(desk, login, std::move(call), token);
}

}  // namespace millrace::broker
