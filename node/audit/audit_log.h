#pragma once

#include <absl/container/flat_hash_map.h>

#include <optional>
#include <string>

#include "broker/ports.h"
#include "node/log/log.h"

namespace millrace::node {

/// Writes the log lines about logins, denials and changes. Each kind is limited by itself, for each
/// principal (refused logins: for each host) and for all together, so that one client neither fills
/// the disk nor hides what others do.
///
/// Owner: a ShardHost, on its loop.
class AuditLog {
 public:
  static constexpr Duration kInterval = std::chrono::seconds(10);
  /// Lines of one principal or host in an interval.
  static constexpr int kLoginsMax = 3;
  static constexpr int kDenialsMax = 10;
  static constexpr int kChangesMax = 1'000;
  /// All together get the lines of so many.
  static constexpr int kSharesOfAll = 30;
  /// Principals or hosts that are told apart; above it all counts begin anew.
  static constexpr std::size_t kKeysMax = 1'000;

  /// False: the line is over a limit, and is counted in a later one.
  bool write(const broker::LoginReport& report, MonotonicTime now);
  bool write(const broker::AuditReport& report, MonotonicTime now);

 private:
  class Limits {
   public:
    explicit Limits(int lines_max)
        : lines_max_(lines_max), of_all_(lines_max * kSharesOfAll, kInterval) {}
    /// Nothing if the line is not to be written; else its field that counts those left out.
    std::optional<LogField> try_take(const std::string& key, MonotonicTime now);

   private:
    const int lines_max_;
    absl::flat_hash_map<std::string, LineLimit> by_key_;
    LineLimit of_all_;
  };

  Limits logins_{kLoginsMax};
  Limits refused_logins_{kLoginsMax};
  Limits denials_{kDenialsMax};
  Limits changes_{kChangesMax};
};

}  // namespace millrace::node
