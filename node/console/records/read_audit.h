#pragma once

#include <map>
#include <string>
#include <tuple>

#include "node/audit/audit_log.h"
#include "node/console/viewer.h"

namespace millrace::node {

/// Writes the audit lines about records. A tail or a search makes many requests, so a principal
/// gets one line in kInterval for each of its hosts and topics. A first read is never left out.
/// Owned by the RecordsApi, on the HTTP loop.
class ReadAudit {
 public:
  static constexpr Duration kInterval = std::chrono::minutes(1);
  /// Above this, all readers are forgotten, and so get a new line.
  static constexpr std::size_t kReadersMax = 1'000;

  /// Returns whether it has written a line.
  bool on_read(const Viewer& viewer, const std::string& topic, MonotonicTime now);
  void on_denial(const Viewer& viewer, const std::string& topic, MonotonicTime now);

 private:
  std::map<std::tuple<std::string, std::string, std::string>, MonotonicTime> next_lines_;
  AuditLog denials_;
};

}  // namespace millrace::node
