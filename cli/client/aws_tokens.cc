#include "cli/client/aws_tokens.h"

#include <absl/time/clock.h>

#include <algorithm>

#include "security/aws/kafka_token.h"
#include "security/aws/service.h"
#include "security/web/fetch_url.h"

namespace millrace::cli {

namespace {

/// librdkafka rejects a token that has expired, but only the broker knows whether it has.
constexpr std::chrono::milliseconds kAwsTokenLifetimeMin{2000};
/// Within this time a failure is not tried again for the next bootstrap server.
constexpr std::int64_t kAwsRetryDelayMs = 2000;
/// For a request that AWS has throttled or could not serve. The delay grows with each attempt.
constexpr int kAwsRequestAttempts = 3;
constexpr absl::Duration kAwsRequestDelay = absl::Milliseconds(200);

Result<web::UrlResponse> fetch_with_retries(const web::UrlRequest& request) {
  for (int attempt = 1;; ++attempt) {
    auto response = web::fetch_url(request);
    if (!response || attempt == kAwsRequestAttempts ||
        !aws::ServiceError::from(*response).is_transient())
      return response;
    absl::SleepFor(attempt * kAwsRequestDelay);
  }
}

TimestampMs aws_time_now() {
  return TimestampMs(absl::ToUnixMillis(absl::Now()));
}

std::chrono::milliseconds aws_token_lifetime(const aws::Credentials& credentials, TimestampMs now) {
  if (!credentials.expires_at) return aws::kMskTokenLifetime;
  return std::clamp<std::chrono::milliseconds>(
      std::chrono::milliseconds(*credentials.expires_at - now), kAwsTokenLifetimeMin,
      aws::kMskTokenLifetime);
}

}  // namespace

Answer<AccessToken> AwsTokens::token(const std::string& servers) {
  const std::lock_guard lock(mutex_);
  if (last_token_.empty()) {
    auto options = aws::with_region(options_, servers, aws::process_context());
    if (!options) return problem(usage_problem(kAwsConfigProperty, options.error().message));
    options_ = *std::move(options);
  }
  if (aws_time_now() >= renew_at_) renew(aws_time_now());
  if (!credentials_)
    return problem({ExitCode::kFailed, "SASL_AUTHENTICATION_FAILED", servers,
                    credentials_.error().message, ""});
  const TimestampMs now = aws_time_now();
  last_token_ = aws::kafka_token(options_, *credentials_, now);
  return AccessToken{last_token_,
                     std::chrono::system_clock::now() + aws_token_lifetime(*credentials_, now)};
}

void AwsTokens::renew(TimestampMs now) {
  aws::CredentialContext context = aws::process_context();
  context.fetch = fetch_with_retries;
  auto fetched = aws::fetch_kafka_credentials(options_, context, now);
  renew_at_ = TimestampMs(fetched ? now.value() + aws_token_lifetime(*fetched, now).count() / 2
                                  : aws_time_now().value() + kAwsRetryDelayMs);
  renewal_failure_ = fetched ? "" : fetched.error().message;
  if (!fetched && credentials_ && credentials_->expires_at > now) return;
  credentials_ = std::move(fetched);
  explanation_.clear();
}

Problem AwsTokens::explain_refusal(Problem refusal) {
  const std::lock_guard lock(mutex_);
  refusal.message =
      aws::without_secrets(refusal.message, credentials_.value_or(aws::Credentials()), last_token_);
  if (refusal.code == "UNSUPPORTED_SASL_MECHANISM") {
    refusal.hint = "an AWS identity needs that mechanism, so check the port; that of MSK is 9098";
  } else if (aws::is_connection_rate_refusal(refusal.message)) {
    refusal.hint = "MSK limits new connections; try a longer --timeout";
  } else if (!renewal_failure_.empty()) {
    refusal.hint = renewal_failure_;
  } else if (!last_token_.empty()) {
    if (explanation_.empty())
      explanation_ = aws::explain_refusal(options_, {*credentials_, refusal.message},
                                          aws::process_context(), aws_time_now());
    refusal.hint = explanation_;
  }
  return refusal;
}

}  // namespace millrace::cli
