#pragma once

#include <chrono>
#include <string>

#include "cli/problem.h"

namespace millrace::cli {

struct AccessToken {
  std::string text;  // secret
  std::chrono::system_clock::time_point expires_at;
};

/// Where the command gets its tokens for OAUTHBEARER. Any thread; the calls may block.
class TokenSource {
 public:
  virtual ~TokenSource() = default;

  /// `servers` has the address of one or more brokers that the token is for.
  virtual Answer<AccessToken> token(const std::string& servers) = 0;
  /// Adds what this source knows about the cause of a broker's refusal.
  virtual Problem explain_refusal(Problem refusal) { return refusal; }
};

}  // namespace millrace::cli
