#pragma once

#include <mutex>

#include "cli/client/token_source.h"
#include "security/aws/credentials.h"
#include "security/client/aws_options.h"

namespace millrace::cli {

/// The tokens of the command's AWS identity. Credentials are reused for half of their lifetime, and
/// for all of it if the renewal fails. Any thread.
class AwsTokens final : public TokenSource {
 public:
  explicit AwsTokens(AwsOptions options) : options_(std::move(options)) {}

  Answer<AccessToken> token(const std::string& servers) override;
  Problem explain_refusal(Problem refusal) override;

 private:
  void renew(TimestampMs now);

  std::mutex mutex_;  // guards all below
  AwsOptions options_;
  Result<aws::Credentials> credentials_;
  TimestampMs renew_at_{0};
  std::string renewal_failure_;  // empty if the last fetch has succeeded
  std::string last_token_;
  std::string explanation_;  // of a refusal of `credentials_`
};

}  // namespace millrace::cli
