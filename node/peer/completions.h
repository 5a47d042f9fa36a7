#pragma once

#include <absl/functional/any_invocable.h>
#include <absl/functional/function_ref.h>

#include <atomic>
#include <memory>
#include <thread>
#include <vector>

struct grpc_completion_queue;
namespace grpc {
class CompletionQueue;
}

namespace millrace::node {

/// Runs on a thread of CompletionThreads, or in InlineCompletion::run(), when an operation of gRPC
/// has ended. Must not wait.
using Completion = absl::AnyInvocable<void(bool ok) &&>;

/// The tag for one operation on the queue of CompletionThreads. It is freed when it has run.
[[nodiscard]] void* completion_tag(Completion completion);
/// Frees a tag that gRPC will never return.
void discard_tag(void* tag);

/// Returns a thread count that depends on the number of cores.
[[nodiscard]] std::size_t default_grpc_threads();

/// The threads that poll gRPC's sockets, decrypt what arrives and run the completions of one queue.
/// gRPC's callback API has at least two such threads, which wake each other for every event:
/// docs/decisions/0022-few-thread-switches.md.
///
/// Owner: PeerServer. No operation may start once the destructor has begun; the destructor waits
/// for the pending ones.
class CompletionThreads {
 public:
  CompletionThreads(std::unique_ptr<grpc::CompletionQueue> queue, std::size_t count);
  ~CompletionThreads();

  [[nodiscard]] grpc::CompletionQueue& queue() const { return *queue_; }

 private:
  void run();

  const std::unique_ptr<grpc::CompletionQueue> queue_;
  std::vector<std::thread> threads_;
};

/// Whether the caller is one of the CompletionThreads.
[[nodiscard]] bool is_completion_thread();

/// Runs the completion of an operation that ends at once, as most writes do, on the thread that
/// began it. That saves waking one of the CompletionThreads. A value; it may outlive the queue.
class InlineCompletion {
 public:
  explicit InlineCompletion(grpc::CompletionQueue& queue);
  /// Calls `begin`, and then at most one completion. Operations that this completion begins are
  /// left to the CompletionThreads. Requires: the caller holds no lock.
  void run(absl::FunctionRef<void()> begin) const;

 private:
  grpc_completion_queue* queue_;
};

/// Counts the pending operations of one call, to detect when the last one has ended.
///
/// Any thread.
class PendingOperations {
 public:
  /// `done` runs once, after the completion that leaves no operation and no hold. It keeps the
  /// call alive until then, and may destroy this object. Requires: before the first operation.
  void on_none_left(absl::AnyInvocable<void() &&> done) { done_ = std::move(done); }

  /// Returns the tag for a new operation. Requires: it is the first operation, or another operation
  /// or a hold is pending.
  [[nodiscard]] void* tag(Completion completion);
  /// Counts like an operation until release().
  void hold() { ++count_; }
  void release();

 private:
  std::atomic<int> count_ = 0;
  absl::AnyInvocable<void() &&> done_;
};

}  // namespace millrace::node
