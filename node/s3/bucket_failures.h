#pragma once

#include <map>
#include <optional>
#include <string>

#include "base/clock.h"
#include "node/s3/s3_request.h"
#include "node/s3/s3_response.h"

namespace millrace::node {

/// Decides from the outcomes of attempts whether the bucket is failing. Pure; owned by an S3Client.
class BucketFailures {
 public:
  /// Retries usually end a failure within this time, so it counts when it has been repeated for
  /// longer.
  static constexpr Duration kReportedAfter = std::chrono::seconds(5);
  /// A node may send no further request. This is longer than the default time between two backups.
  static constexpr Duration kForgottenAfter = std::chrono::minutes(10);

  void on_attempt(storage::ObjectOperation operation, const S3Outcome& outcome, MonotonicTime now) {
    std::erase_if(failures_,
                  [&](const auto& each) { return now - each.second.last >= kForgottenAfter; });
    if (outcome || is_about_object(outcome.error().error.code)) {
      // The outage is over, but a policy may still deny other operations.
      std::erase_if(failures_, [&](const auto& each) {
        return each.first == operation || !each.second.refusal;
      });
      return;
    }
    Failure& failure = failures_.try_emplace(operation, Failure{now}).first->second;
    failure.last = now;
    failure.refusal.reset();
    if (outcome.error().retry == S3Retry::kNever) failure.refusal = outcome.error().error.code;
  }

  /// Returns nothing while the bucket works. The text omits S3's message, which may name a topic.
  [[nodiscard]] std::optional<std::string> describe(MonotonicTime now) const {
    for (const auto& [operation, failure] : failures_) {
      if (failure.last - failure.first < kReportedAfter || now - failure.last >= kForgottenAfter)
        continue;
      if (!failure.refusal)
        return "its requests to the bucket fail; check S3 and the network to it";
      if (failure.refusal != ErrorCode::kPermission)
        return "it does not find the bucket; check that the bucket exists, and the millrace.s3 "
               "settings";
      return "the bucket refuses its " + std::string(iam_action_of(operation)) +
             "; check its credentials and their policy";
    }
    return std::nullopt;
  }

 private:
  struct Failure {
    MonotonicTime first;
    MonotonicTime last{};
    std::optional<ErrorCode> refusal{};  // of an attempt that a retry would not help
  };

  static bool is_about_object(ErrorCode code) {
    return code == ErrorCode::kNotFound || code == ErrorCode::kCorrupt ||
           code == ErrorCode::kUnsupported;
  }

  std::map<storage::ObjectOperation, Failure> failures_;
};

}  // namespace millrace::node
