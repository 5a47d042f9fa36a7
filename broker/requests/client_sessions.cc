#include "broker/requests/client_sessions.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

namespace millrace::broker {

SaslSession* ClientSessions::sasl(ConnectionId connection, const std::string& listener) {
  const SaslConfig* const config = shard_.config.sasl;
  if (config == nullptr) return nullptr;
  const auto found = config->listeners.find(listener);
  if (found == config->listeners.end()) return nullptr;
  auto& session = sessions_[connection].sasl;
  if (!session) session = std::make_unique<SaslSession>(found->second);
  return session.get();
}

SaslUsers ClientSessions::sasl_users(const SaslSession& session) const {
  return {*shard_.metadata.image().scram_credentials(), session.listener(),
          shard_.config.sasl->secret};
}

std::string ClientSessions::next_nonce() {
  const auto bytes = scram_hmac(ScramHash::kSha256, shard_.config.sasl->secret,
                                fmt::format("nonce {} {}", shard_.index.value(), ++nonce_count_));
  return absl::WebSafeBase64Escape({bytes.data(), bytes.size()});
}

void ClientSessions::report_authentication(AuthenticationReport report) {
  auto& counted = counters_.authentications[report.mechanism];
  ++(report.refusal.empty() ? counted.accepted : counted.refused);
  shard_.output.reports.emplace_back(std::move(report));
}

std::vector<ClientSessions::RevokedSession> ClientSessions::revoke_outdated_sessions() {
  const auto& current = shard_.metadata.image().scram_credentials();
  if (shard_.config.sasl == nullptr || credentials_ == current) return {};
  credentials_ = current;
  std::vector<RevokedSession> revoked;
  for (const auto& [connection, session] : sessions_) {
    if (!session.sasl || !session.sasl->login()) continue;
    const AuthenticatedUser& login = *session.sasl->login();
    if (are_credentials_current(login.credentials, *credentials_)) continue;
    session.sasl->revoke();
    revoked.push_back({connection, login.user});
  }
  return revoked;
}

}  // namespace millrace::broker
