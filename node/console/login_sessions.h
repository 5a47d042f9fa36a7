#pragma once

#include <chrono>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "broker/sasl/sasl_step.h"

namespace millrace::node {

inline constexpr std::chrono::hours kLoginSessionLifetime{12};
/// At a limit, a new session replaces the oldest one of the user, or of all users.
inline constexpr std::size_t kLoginSessionsPerUserMax = 50;
inline constexpr std::size_t kLoginSessionsMax = 5'000;

/// The users who have logged in to this node's console with a password, by token. Nothing survives
/// a restart. A value type without a clock of its own.
class LoginSessions {
 public:
  /// `secret` is random, and belongs to this process.
  explicit LoginSessions(std::string secret) : secret_(std::move(secret)) {}

  /// Returns the new session's token.
  std::string open(broker::AuthenticatedUser user, MonotonicTime now);
  /// Returns the user, unless the session has ended or expired, or the password has changed.
  [[nodiscard]] std::optional<std::string> find(std::string_view token,
                                                const controller::ScramCredentials& credentials,
                                                MonotonicTime now) const;
  void close(std::string_view token);

 private:
  struct Session {
    broker::AuthenticatedUser user;
    MonotonicTime expires_at;
  };
  void make_room_for(const std::string& user, MonotonicTime now);

  const std::string secret_;
  std::uint64_t opened_ = 0;
  /// By the digest of the token, so that the time of a look-up reveals nothing about a token.
  std::map<std::string, Session> sessions_;
};

}  // namespace millrace::node
