#include "node/aws/aws_identities.h"

#include <fmt/format.h>

#include <utility>

namespace millrace::node {

struct AwsIdentities::Identity {
  MonotonicTime used_at;
  bool has_ended = false;               // its thread; destroying the cache then does not block
  std::optional<aws::Refusal> refusal;  // waits for an explanation
  std::string explanation;
  std::optional<MonotonicTime> explained_at;
  std::unique_ptr<CredentialCache> cache;  // last, because its thread uses the other fields
};

AwsIdentities::AwsIdentities(aws::CredentialContext context, const Clock& clock)
    : context_(std::move(context)), clock_(clock) {}

AwsIdentities::~AwsIdentities() {
  // A fetch takes a moment to notice that it is cancelled, and those moments must not add up.
  for (const auto& [options, identity] : identities_) identity->cache->request_stop();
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
                                                   const aws::Refusal& refusal,
                                                   MonotonicTime since) {
  const MutexLock lock(mutex_);
  ASSIGN_OR_RETURN(Identity* const identity, use(options));
  if (identity->explained_at && *identity->explained_at >= since) return identity->explanation;
  if (!identity->refusal) {
    identity->refusal = refusal;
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
  std::optional<aws::Refusal> refusal;
  {
    const MutexLock lock(mutex_);
    identity.has_ended = clock_.now() - identity.used_at >= kAwsIdentityIdleTime;
    if (identity.has_ended) return fail(ErrorCode::kShuttingDown, "no mirror uses the identity");
    refusal = identity.refusal;
  }
  auto renewed = aws::fetch_kafka_credentials(options, context, clock_.wall_now());
  if (!refusal) return renewed;
  std::string explanation =
      renewed ? aws::explain_refusal(options, *refusal, context, clock_.wall_now())
              : "the renewal has failed: " + renewed.error().message;
  const MutexLock lock(mutex_);
  identity.refusal.reset();
  identity.explanation = std::move(explanation);
  identity.explained_at = clock_.now();
  return renewed;
}

}  // namespace millrace::node
