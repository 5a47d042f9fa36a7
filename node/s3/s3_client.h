#pragma once

#include <absl/functional/any_invocable.h>

#include <atomic>
#include <thread>

#include "node/aws/credential_cache.h"
#include "node/s3/bucket_failures.h"
#include "node/s3/s3_response.h"
#include "node/s3/s3_schedule.h"
#include "security/web/transfer_pool.h"

namespace millrace::node {

/// Carries out requests to one prefix of an S3 bucket on a thread of its own, and retries them
/// until their timeouts (docs/decisions/0039-the-s3-client.md). The callers account for the memory
/// of bodies.
class S3Client {
 public:
  /// The most requests that wait or are in flight.
  static constexpr std::size_t kRequestsMax = 4096;

  struct Options {
    S3Location location;
    std::string ca_file{};  // empty: the system's CAs
    std::chrono::seconds stall_timeout{10};
    std::uint64_t random_seed = 0;
  };
  using Callback = absl::AnyInvocable<void(Result<storage::ObjectResponse>) &&>;

  /// `credentials` and `clock` outlive the client.
  S3Client(Options options, CredentialCache& credentials, const Clock& clock);
  /// Fails the unfinished requests with kShuttingDown.
  ~S3Client();

  /// Any thread. Calls `done` once: on the client's thread, which it must not block, or at once
  /// with kInvalidArgument, kLimitReached or kShuttingDown.
  ///
  /// Further errors: kNotFound only if S3 says that the object does not exist (never for a DELETE),
  /// kCorrupt if it has an unexpected size, kUnsupported if it is archived, kInvalidConfig,
  /// kPermission, and kTimedOut with the cause of the last failed attempt.
  void submit(storage::ObjectRequest request, Callback done);
  /// Any thread. See BucketFailures::describe().
  [[nodiscard]] std::optional<std::string> describe_failure() const;

 private:
  struct PendingObjectRequest {
    storage::ObjectRequest request;
    Callback done;
    MonotonicTime deadline;
    std::string last_failure{};
  };

  Status try_enqueue(PendingObjectRequest& pending);
  void run();
  /// Returns false if the client stops.
  bool accept_submitted();
  void start_attempt(S3Schedule::Id id, MonotonicTime now);
  void on_response(S3Schedule::Id id, Result<web::UrlResponse> response);
  void on_outcome(S3Schedule::Id id, S3Outcome outcome);
  void on_expired(S3Schedule::Id id);
  void finish(S3Schedule::Id id, Result<storage::ObjectResponse> result);
  void call_back(PendingObjectRequest pending, Result<storage::ObjectResponse> result) const;

  const Options options_;
  CredentialCache& credentials_;
  const Clock& clock_;
  mutable Mutex mutex_;
  BucketFailures failures_ ABSL_GUARDED_BY(mutex_);
  std::vector<PendingObjectRequest> submitted_ ABSL_GUARDED_BY(mutex_);
  bool is_stopping_ ABSL_GUARDED_BY(mutex_) = false;
  std::atomic<std::size_t> unfinished_ = 0;
  // Owned by the thread:
  web::TransferPool transfers_{S3Schedule::kConcurrencyMax};
  S3Schedule schedule_;
  std::map<S3Schedule::Id, PendingObjectRequest> pending_;
  S3Schedule::Id last_id_ = 0;
  std::thread thread_;
};

}  // namespace millrace::node
