#include "broker/handler_support/mutation_quota.h"

#include "broker/client_quota.h"

namespace millrace::broker {

bool MutationQuota::admit(const HandlerContext& context, std::int64_t partitions) {
  if (quota_ == nullptr || partitions <= 0) {
    reservations_.emplace_back();
    return true;
  }
  const auto amount = static_cast<double>(partitions);
  const std::optional<double> refund =
      quota_->reserve_mutations(amount, enforcement_ != Enforcement::kThrottle, context.now().mono);
  if (refund) reservations_.push_back({amount, *refund});
  has_refused_ = has_refused_ || !refund;
  return refund.has_value();
}

void MutationQuota::settle(const HandlerContext& context,
                           const controller::CommandResult& result) const {
  if (quota_ == nullptr) return;
  // A command that has timed out may still take effect.
  const bool is_unknown = result.error && result.error->code == ErrorCode::kTimedOut;
  ClientQuota::MutationOutcome outcome;
  for (std::size_t item = 0; item < reservations_.size(); ++item) {
    if (is_unknown || (!result.error && !result.items.at(item).error)) {
      outcome.partitions += reservations_[item].partitions;
    } else {
      outcome.refund += reservations_[item].refund;
    }
  }
  outcome.throttles = enforcement_ == Enforcement::kThrottle
                          ? outcome.partitions > 0
                          : has_refused_ && enforcement_ == Enforcement::kRefuseAndThrottle;
  quota_->settle_mutations(outcome, context.now().mono);
}

}  // namespace millrace::broker
