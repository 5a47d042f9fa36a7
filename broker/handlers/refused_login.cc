#include "broker/handlers/refused_login.h"

#include "base/utf8.h"

namespace millrace::broker {
namespace {

/// Of a name or a mechanism that nobody has checked: more of it is not repeated.
constexpr std::size_t kReportedBytesMax = 128;

std::string reported(std::string_view text) {
  return as_utf8(std::string(text.substr(0, kReportedBytesMax)));
}

class RefusedLogin final : public Running {
 public:
  RefusedLogin(Call call, BytesChain answer)
      : Running(std::move(call)), answer_(std::move(answer)) {}

  bool on_deadline(Desk& desk) override {
    Reply reply;
    reply.kind = answer_.empty() ? Reply::Kind::kNone : Reply::Kind::kSend;
    reply.frame = std::move(answer_);
    reply.is_last = true;
    desk.send(call_, std::move(reply));
    return true;
  }

 private:
  BytesChain answer_;
};

}  // namespace

LoginReport make_login_report(const Call& call, std::string_view mechanism, std::string_view user) {
  LoginReport report;
  if (!user.empty()) report.principal = "User:" + reported(user);
  report.mechanism = mechanism;
  report.client_host = call.context.client_host;
  report.listener = call.context.listener;
  return report;
}

void refuse_login(Desk& desk, const Call& call, std::string_view mechanism,
                  const LoginRefusal& refusal, BytesChain answer) {
  auto report = make_login_report(call, mechanism, refusal.user);
  report.refusal = refusal.reason;
  desk.report_login(std::move(report));
  desk.keep(desk.next_token(), std::make_unique<RefusedLogin>(call, std::move(answer)),
            desk.now().mono + desk.refusal_delay());
}

}  // namespace millrace::broker
