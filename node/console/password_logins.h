#pragma once

#include <absl/functional/any_invocable.h>

#include <deque>
#include <functional>
#include <set>
#include <string>

#include "base/executor.h"
#include "broker/sasl/sasl_exchange.h"
#include "broker/shard_config.h"
#include "node/audit/audit_log.h"

namespace millrace::node {

/// The passwords that may wait for their check, or for the delay after it: in all, and of one
/// address, so that one client cannot lock the others out.
inline constexpr std::size_t kPendingLoginsMax = 32;
inline constexpr std::size_t kPendingLoginsPerHostMax = 8;

/// Checks the passwords that arrive on the HTTP port as a Kafka listener checks those of PLAIN: one
/// at a time on the I/O pool, with a delay after a failure, and with a line in the audit log. Owned
/// by the HttpAccess, on the HTTP loop.
class PasswordLogins {
 public:
  /// Errors: kPermission, kLimitReached.
  using Done = absl::AnyInvocable<void(Result<broker::AuthenticatedUser>) &&>;
  /// The references outlive the object.
  struct Context {
    const Clock& clock;
    Executor& loop;
    Executor& pool;
    std::function<void(Duration, Task)> after;
    std::string secret;  // see broker::find_user_credential
    Duration failure_delay;
  };

  explicit PasswordLogins(Context context) : context_(std::move(context)) {}

  /// `encoded` is the base64 of USER:PASSWORD.
  void check(std::string_view encoded, const std::string& host,
             const controller::ScramCredentials& credentials, Done done);
  [[nodiscard]] const broker::AuthenticationCounters& counters() const { return counters_; }

 private:
  struct Login {
    broker::SaslExchange exchange;
    broker::PasswordJob job;
    std::string host;
    Done done;
  };
  void check_first();
  void finish(const broker::SaslStep& step, const std::string& host, Done done);

  const Context context_;
  std::deque<Login> waiting_;  // the first is being checked
  std::multiset<std::string> pending_hosts_;
  AuditLog audit_;
  broker::AuthenticationCounters counters_;
};

}  // namespace millrace::node
