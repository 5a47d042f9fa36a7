#include "node/console/password_logins.h"

#include "security/base64.h"

namespace millrace::node {

void PasswordLogins::check(std::string_view encoded, const std::string& host,
                           const controller::ScramCredentials& credentials, Done done) {
  if (pending_hosts_.size() >= kPendingLoginsMax ||
      pending_hosts_.count(host) >= kPendingLoginsPerHostMax)
    return std::move(done)(
        fail(ErrorCode::kLimitReached, "too many logins are being checked; try again"));
  pending_hosts_.insert(host);
  std::string token = from_base64(encoded).value_or("");
  const std::size_t colon = token.find(':');
  if (colon == std::string::npos)
    return finish(broker::SaslFailure{"", "the header is not USER:PASSWORD in base64"}, host,
                  std::move(done));
  token[colon] = '\0';
  broker::SaslExchange exchange(broker::SaslMechanism::kPlain, "");
  broker::SaslStep step =
      exchange.on_token('\0' + token, {credentials, broker::SaslListener(), context_.secret});
  auto* const job = std::get_if<broker::PasswordJob>(&step);
  if (job == nullptr) return finish(step, host, std::move(done));
  waiting_.push_back({std::move(exchange), std::move(*job), host, std::move(done)});
  if (waiting_.size() == 1) check_first();
}

void PasswordLogins::check_first() {
  context_.pool.post([this, &loop = context_.loop, job = std::move(waiting_.front().job)] {
    loop.post([this, checked = broker::check_password(job)] {
      Login login = std::move(waiting_.front());
      waiting_.pop_front();
      if (!waiting_.empty()) check_first();
      finish(login.exchange.on_checked(checked), login.host, std::move(login.done));
    });
  });
}

void PasswordLogins::finish(const broker::SaslStep& step, const std::string& host, Done done) {
  const auto audit = [&](const std::string& user, const std::string& refusal) {
    audit_.write(broker::AuthenticationReport{user.empty() ? "" : "User:" + user, "HTTP", host,
                                              "HTTP", refusal},
                 context_.clock.now());
  };
  if (const auto* const success = std::get_if<broker::SaslSuccess>(&step)) {
    pending_hosts_.extract(host);
    ++counters_.accepted;
    audit(success->login.user, "");
    return std::move(done)(success->login);
  }
  const auto& failure = std::get<broker::SaslFailure>(step);
  ++counters_.refused;
  audit(failure.user, failure.reason);
  context_.after(context_.failure_delay, [this, host, done = std::move(done)]() mutable {
    pending_hosts_.extract(host);
    std::move(done)(fail(ErrorCode::kPermission, "the user name or the password is wrong"));
  });
}

}  // namespace millrace::node
