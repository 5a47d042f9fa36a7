#pragma once

#include <map>
#include <memory>

#include "node/aws/credential_cache.h"
#include "security/aws/kafka_token.h"

namespace millrace::node {

/// Twice the number of mirrors, so that all of their files can change at once.
inline constexpr std::size_t kAwsIdentitiesMax = 64;
/// An identity that no connection has used for this long is dropped when its next renewal is due.
inline constexpr std::chrono::minutes kAwsIdentityIdleTime{20};

/// The AWS identities with which mirrors authenticate. Each has a CredentialCache, and so a thread:
/// a slow STS delays only the connections that need it.
///
/// Owner: the ClientService, for all of its shards.
///
/// Any thread. No call blocks: after kWouldBlock the caller repeats it later, with the same
/// `since`, the time of its first call. The options have to have their region.
class AwsIdentities {
 public:
  /// `clock` outlives the object.
  AwsIdentities(aws::CredentialContext context, const Clock& clock);
  ~AwsIdentities();

  /// Errors: kLimitReached, and those of a fetch that has ended after `since`. An older failure
  /// causes a new fetch, so that a corrected policy takes effect at once.
  Result<aws::Credentials> credentials(const AwsOptions& options, MonotonicTime since);
  /// Returns aws::explain_refusal(), and renews the credentials.
  Result<std::string> explain_refusal(const AwsOptions& options, const aws::Refusal& refusal,
                                      MonotonicTime since);

 private:
  struct Identity;

  Result<Identity*> use(const AwsOptions& options) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);
  Result<aws::Credentials> renew(const AwsOptions& options, Identity& identity,
                                 const aws::CredentialContext& context);

  const aws::CredentialContext context_;
  const Clock& clock_;
  Mutex mutex_;  // also guards the fields of each Identity
  std::map<AwsOptions, std::unique_ptr<Identity>> identities_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace millrace::node
