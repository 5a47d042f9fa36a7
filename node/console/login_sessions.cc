#include "node/console/login_sessions.h"

#include <absl/strings/escaping.h>

#include <algorithm>
#include <utility>

#include "security/scram_keys.h"

namespace millrace::node {
namespace {

std::string digest_of_token(std::string_view token) {
  return scram_digest(ScramHash::kSha256, token);
}

}  // namespace

std::string LoginSessions::open(broker::AuthenticatedUser user, MonotonicTime now) {
  make_room_for(user.user, now);
  std::string token = absl::BytesToHexString(
      scram_hmac(ScramHash::kSha256, secret_, "session " + std::to_string(++opened_)));
  sessions_[digest_of_token(token)] = {std::move(user), now + kLoginSessionLifetime};
  return token;
}

void LoginSessions::make_room_for(const std::string& user, MonotonicTime now) {
  std::erase_if(sessions_, [&](const auto& each) { return each.second.expires_at <= now; });
  const auto is_own = [&](const auto& each) { return each.second.user.user == user; };
  const bool has_too_many =
      std::cmp_greater_equal(std::ranges::count_if(sessions_, is_own), kLoginSessionsPerUserMax);
  if (!has_too_many && sessions_.size() < kLoginSessionsMax) return;
  sessions_.erase(std::ranges::min_element(sessions_, {}, [&](const auto& each) {
    return std::pair(has_too_many && !is_own(each), each.second.expires_at);
  }));
}

std::optional<std::string> LoginSessions::find(std::string_view token,
                                               const controller::ScramCredentials& credentials,
                                               MonotonicTime now) const {
  const auto found = sessions_.find(digest_of_token(token));
  if (found == sessions_.end()) return std::nullopt;
  const Session& session = found->second;
  if (session.expires_at <= now ||
      !broker::are_credentials_current(session.user.credentials, credentials))
    return std::nullopt;
  return session.user.user;
}

void LoginSessions::close(std::string_view token) {
  sessions_.erase(digest_of_token(token));
}

}  // namespace millrace::node
