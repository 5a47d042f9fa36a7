#include <fmt/format.h>

#include <map>
#include <set>

#include "base/ip_address.h"
#include "controller/metadata/security_level.h"
#include "controller/ops/ops.h"
#include "controller/ops/refusal.h"

namespace millrace::controller {
namespace {

/// The most ACLs that the filters of one command may match together: the result lists each one.
constexpr std::size_t kDeletedAclsMax = 10'000;

/// Returns an error if the cluster's millrace.version is too low for ACLs and users.
std::optional<Error> check_level(const MetadataImage& image) {
  if (auto reason = why_no_security(image))
    return Error{ErrorCode::kUnsupportedVersion, std::move(*reason)};
  return std::nullopt;
}

/// Only for new ACLs: earlier releases have stored any text as a host.
std::optional<Error> check_network(const MetadataImage& image, const std::string& host) {
  if (host.find('/') == std::string::npos) return std::nullopt;
  if (!parse_ip_network(host))
    return Error{
        ErrorCode::kInvalidRequest,
        fmt::format("the host '{}' is not a network such as 10.0.0.0/8 or 2001:db8::/32", host)};
  if (image.version_level() >= kAclNetworksVersion) return std::nullopt;
  return Error{
      ErrorCode::kUnsupportedVersion,
      fmt::format("a network as the host of an ACL needs {0} {1}; see millrace feature raise {0}",
                  kVersionFeature, kAclNetworksVersion)};
}

ItemResult refused(Error error) {
  ItemResult item;
  item.error = std::move(error);
  return item;
}

std::optional<Error> check_change(const ScramChange& change, const ScramCredentials& now) {
  if (!change.credential) {
    if (now.contains(change.id)) return std::nullopt;
    return Error{ErrorCode::kNotFound,
                 fmt::format("user '{}' has no credential for this mechanism", change.id.user)};
  }
  const auto& credential = *change.credential;
  if (change.id.user.empty() || credential.salt.empty() || credential.stored_key.empty() ||
      credential.server_key.empty() || credential.iterations < kScramIterationsMin ||
      credential.iterations > kScramIterationsMax) {
    return Error{ErrorCode::kInvalidRequest,
                 fmt::format("a credential needs a user, a salt and {} to {} iterations",
                             kScramIterationsMin, kScramIterationsMax)};
  }
  return std::nullopt;
}

}  // namespace

Plan plan(const Context& context, const CreateAcls& command) {
  if (auto error = check_level(context.image)) return refuse(error->code, error->message);
  const auto& now = *context.image.acls();
  Plan plan;
  std::set<Acl> added;
  for (const auto& acl : command.acls) {
    ItemResult item;
    if (const auto checked = check_acl(acl); !checked) {
      item.error = checked.error();
    } else if (now.contains(acl) || added.contains(acl)) {
      // As in Kafka, creating an ACL that exists succeeds.
    } else if (auto error = check_network(context.image, acl.host)) {
      item.error = std::move(error);
    } else if (now.size() + added.size() >= kAclsMax) {
      item.error = Error{
          ErrorCode::kPolicyViolation,
          fmt::format("a cluster has at most {} ACLs; prefixed ones cover many names", kAclsMax)};
    } else {
      added.insert(acl);
      plan.records.push_back(AclRecord{acl});
    }
    plan.result.items.push_back(std::move(item));
  }
  return plan;
}

Plan plan(const Context& context, const DeleteAcls& command) {
  if (auto error = check_level(context.image)) return refuse(error->code, error->message);
  Plan plan;
  std::set<Acl> removed;
  std::size_t matches = 0;
  for (const auto& filter : command.filters) {
    ItemResult item;
    for (const auto& acl : *context.image.acls()) {
      if (!fits(filter, acl)) continue;
      if (++matches > kDeletedAclsMax) {
        return refuse(ErrorCode::kInvalidRequest,
                      fmt::format("the filters match more than {} ACLs; nothing was deleted: use "
                                  "narrower ones",
                                  kDeletedAclsMax));
      }
      item.acls.push_back(acl);
      if (removed.insert(acl).second) plan.records.push_back(AclRecord{acl, true});
    }
    plan.result.items.push_back(std::move(item));
  }
  return plan;
}

Plan plan(const Context& context, const AlterScramCredentials& command) {
  if (auto error = check_level(context.image)) return refuse(error->code, error->message);
  if (command.only_first && context.image.had_scram_credentials()) {
    Plan nothing;
    nothing.result.items.resize(command.changes.size());
    return nothing;
  }
  const auto& now = *context.image.scram_credentials();
  std::map<ScramId, int> times;
  for (const auto& change : command.changes) ++times[change.id];
  Plan plan;
  auto count = now.size();
  for (const auto& change : command.changes) {
    auto error = check_change(change, now);
    if (times.at(change.id) > 1)
      error = Error{ErrorCode::kInvalidRequest, "the credential is named twice"};
    const bool is_new = change.credential && !now.contains(change.id);
    if (!error && is_new && count >= kScramCredentialsMax) {
      error = Error{ErrorCode::kPolicyViolation,
                    fmt::format("a cluster has at most {} credentials", kScramCredentialsMax)};
    }
    if (error) {
      plan.result.items.push_back(refused(std::move(*error)));
      continue;
    }
    count += is_new ? 1 : 0;
    plan.records.push_back(ScramRecord{change.id, change.credential});
    plan.result.items.emplace_back();
  }
  return plan;
}

}  // namespace millrace::controller
