#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "broker/authorizer.h"
#include "broker/requests/call.h"

namespace millrace::broker {

/// Collects the reports for the audit log while a shard handles one event. Owned by the
/// HandlerContext.
class AuditTrail {
 public:
  /// The most denials that are reported for one event; further ones are only counted.
  static constexpr std::size_t kDenialsMax = 10;
  /// A resource's name, which the client chooses, is truncated to this length.
  static constexpr std::size_t kNameBytesMax = 256;

  /// Reports denials and allowed changes. Allowed reads and writes of records are not reported.
  void add_decision(const Call& call, Operation operation, ResourceType type, std::string_view name,
                    const AclDecision& decision);
  /// Reports one effect of an allowed request, with the command that has it in place of the rule.
  void add_action(const Call& call, Operation operation, std::string resource, std::string action);
  /// Reports a change of an ACL or a user. Called when the change is submitted, because the client
  /// may disconnect before the result is known.
  void add_access_change(const Call& call, Operation operation, std::string what);

  std::vector<AuditReport> take();
  /// The number of denials since the shard started.
  [[nodiscard]] std::uint64_t denials() const { return denials_; }

 private:
  std::vector<AuditReport> reports_;
  std::uint64_t denials_ = 0;
  std::uint64_t denials_taken_ = 0;
};

}  // namespace millrace::broker
