#pragma once

#include <absl/container/flat_hash_map.h>

#include <optional>
#include <string>

#include "broker/ports.h"
#include "node/log/log.h"

namespace millrace::node {

/// Writes the log lines about authentications, denials and changes. Each kind has its own rate
/// limits, one per principal (per host for failed authentications) and one in total, so that one
/// client can neither fill the disk nor hide what other clients do.
///
/// Owner: a ShardHost or the console, on its loop.
class AuditLog {
 public:
  static constexpr Duration kInterval = std::chrono::seconds(10);
  /// The most lines for one principal or host in an interval.
  static constexpr int kLoginsMax = 3;
  static constexpr int kDenialsMax = 10;
  static constexpr int kChangesMax = 1'000;
  /// The total limit is this multiple of the limit for one principal or host.
  static constexpr int kTotalLimitFactor = 30;
  /// The most principals or hosts that are tracked; above it, all their counts are reset.
  static constexpr std::size_t kKeysMax = 1'000;

  /// Returns false if the line is over a limit. A later line then counts it as suppressed.
  bool write(const broker::AuthenticationReport& report, MonotonicTime now);
  bool write(const broker::AuditReport& report, MonotonicTime now);
  /// The caller limits these lines.
  static void write_console_read(const broker::AuditReport& report);

 private:
  class Limits {
   public:
    explicit Limits(int lines_max)
        : lines_max_(lines_max), of_all_(lines_max * kTotalLimitFactor, kInterval) {}
    /// Returns the field that counts the suppressed lines, or nothing if this line is suppressed
    /// too.
    std::optional<LogField> try_take(const std::string& key, MonotonicTime now);

   private:
    const int lines_max_;
    absl::flat_hash_map<std::string, LineLimit> by_key_;
    LineLimit of_all_;
  };

  Limits authentications_{kLoginsMax};
  Limits refused_logins_{kLoginsMax};
  Limits denials_{kDenialsMax};
  Limits changes_{kChangesMax};
};

}  // namespace millrace::node
