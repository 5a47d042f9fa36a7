#include "broker/handler_support/authentication_failure.h"

#include "base/utf8.h"

namespace millrace::broker {
namespace {

/// A user name that the client has sent is truncated to this length in reports.
constexpr std::size_t kReportedBytesMax = 128;

std::string reported(std::string_view text) {
  return as_utf8(std::string(text.substr(0, kReportedBytesMax)));
}

class DelayedAuthenticationFailure final : public PendingRequest {
 public:
  DelayedAuthenticationFailure(Call call, BytesChain answer)
      : PendingRequest(std::move(call)), answer_(std::move(answer)) {}

  bool on_deadline(HandlerContext& context) override {
    Reply reply;
    reply.kind = answer_.empty() ? Reply::Kind::kNone : Reply::Kind::kSend;
    reply.frame = std::move(answer_);
    reply.is_last = true;
    context.send_reply(call_, std::move(reply));
    return true;
  }

 private:
  BytesChain answer_;
};

}  // namespace

AuthenticationReport make_authentication_report(const Call& call, std::string_view mechanism,
                                                std::string_view user) {
  AuthenticationReport report;
  if (!user.empty()) report.principal = "User:" + reported(user);
  report.mechanism = mechanism;
  report.client_host = call.context.client_host;
  report.listener = call.context.listener;
  return report;
}

void fail_authentication(HandlerContext& context, const Call& call, std::string_view mechanism,
                         const SaslFailure& refusal, BytesChain answer) {
  auto report = make_authentication_report(call, mechanism, refusal.user);
  report.refusal = refusal.reason;
  context.clients().report_authentication(std::move(report));
  context.pending().add(context.pending().next_token(),
                        std::make_unique<DelayedAuthenticationFailure>(call, std::move(answer)),
                        context.now().mono + context.config().sasl->failed_authentication_delay);
}

}  // namespace millrace::broker
