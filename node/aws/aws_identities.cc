#include "node/aws/aws_identities.h"

#include <fmt/format.h>

#include <utility>

#include "node/loops/system_clock.h"
#include "security/aws/kafka_token.h"

namespace millrace::node {

struct AwsIdentities::Identity {
  MonotonicTime used_at;
  bool has_ended = false;                   // its thread; destroying the cache then does not block
  std::optional<aws::Credentials> refused;  // waits for an explanation
  std::string explanation;
  std::optional<MonotonicTime> explained_at;
  std::unique_ptr<CredentialCache> cache;  // last, because its thread uses the other fields
};

AwsIdentities::AwsIdentities(aws::CredentialContext context, const Clock& clock)
    : context_(std::move(context)), clock_(clock) {}

AwsIdentities::~AwsIdentities() = default;

std::shared_ptr<AwsIdentities> AwsIdentities::of_process() {
  static const SystemClock clock;
  static Mutex mutex;
  static std::weak_ptr<AwsIdentities> current;
  const MutexLock lock(mutex);
  auto shared = current.lock();
  if (!shared) current = shared = std::make_shared<AwsIdentities>(aws::process_context(), clock);
  return shared;
}

Result<aws::Credentials> AwsIdentities::credentials(const AwsOptions& options,
                                                    MonotonicTime since) {
  const MutexLock lock(mutex_);
  ASSIGN_OR_RETURN(Identity* const identity, use(options));
  const bool is_recent = identity->cache->has_fetched_since(since);
  auto current = identity->cache->current();
  if (current || is_recent || current.error().code == ErrorCode::kWouldBlock) return current;
  identity->cache->refresh_soon();
  return fail(ErrorCode::kWouldBlock, "the AWS credentials are being fetched again");
}

Result<std::string> AwsIdentities::explain_refusal(const AwsOptions& options,
                                                   const aws::Credentials& refused,
                                                   MonotonicTime since) {
  const MutexLock lock(mutex_);
  ASSIGN_OR_RETURN(Identity* const identity, use(options));
  if (identity->explained_at && *identity->explained_at >= since) return identity->explanation;
  if (!identity->refused) {
    identity->refused = refused;
    identity->cache->refresh_soon();
  }
  return fail(ErrorCode::kWouldBlock, "the AWS credentials are being checked");
}

Result<AwsIdentities::Identity*> AwsIdentities::use(const AwsOptions& options) {
  std::erase_if(identities_, [](const auto& each) { return each.second->has_ended; });
  if (!identities_.contains(options) && identities_.size() >= kAwsIdentitiesMax) {
    return fail(
        ErrorCode::kLimitReached,
        fmt::format("this node has used {} different AWS settings for mirrors recently, which is "
                    "the limit; try again in {} minutes",
                    kAwsIdentitiesMax,
                    (kAwsIdentityIdleTime + kCredentialIntervalMax) / std::chrono::minutes(1)));
  }
  std::unique_ptr<Identity>& identity = identities_[options];
  if (!identity) {
    identity = std::make_unique<Identity>();
    identity->cache = std::make_unique<CredentialCache>(
        context_, clock_,
        [this, options, own = identity.get()](const aws::CredentialContext& context) {
          return renew(options, *own, context);
        });
  }
  identity->used_at = clock_.now();
  return identity.get();
}

Result<aws::Credentials> AwsIdentities::renew(const AwsOptions& options, Identity& identity,
                                              const aws::CredentialContext& context) {
  std::optional<aws::Credentials> refused;
  {
    const MutexLock lock(mutex_);
    identity.has_ended = clock_.now() - identity.used_at >= kAwsIdentityIdleTime;
    if (identity.has_ended) return fail(ErrorCode::kShuttingDown, "no mirror uses the identity");
    refused = identity.refused;
  }
  auto renewed = aws::fetch_kafka_credentials(options, context, clock_.wall_now());
  if (!refused) return renewed;
  std::string explanation = aws::explain_refusal(options, *refused, context, clock_.wall_now());
  if (!renewed) explanation += "; the renewal has failed: " + renewed.error().message;
  const MutexLock lock(mutex_);
  identity.refused.reset();
  identity.explanation = std::move(explanation);
  identity.explained_at = clock_.now();
  return renewed;
}

}  // namespace millrace::node
