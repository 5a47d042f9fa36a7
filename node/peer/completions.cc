#include "node/peer/completions.h"

#include <grpc/grpc.h>
#include <grpcpp/completion_queue.h>

#include <algorithm>

#include "node/loops/machine_limits.h"
#include "node/loops/threads.h"
#include "node/peer/constants.h"

namespace millrace::node {
namespace {

thread_local bool polls_completions = false;
thread_local bool is_completing_inline = false;

struct CompletionTag {
  Completion completion;
  PendingOperations* operations = nullptr;  // which count this one, if any
};

void run_completion(void* tag, bool ok) {
  const std::unique_ptr<CompletionTag> done(static_cast<CompletionTag*>(tag));
  std::move(done->completion)(ok);
  if (done->operations != nullptr) done->operations->release();
}

}  // namespace

void* completion_tag(Completion completion) {
  return new CompletionTag{std::move(completion)};
}

void discard_tag(void* tag) {
  delete static_cast<CompletionTag*>(tag);
}

std::size_t default_grpc_threads() {
  return std::clamp<std::size_t>(read_machine_limits().cores / kCoresPerGrpcThread, 1U,
                                 kGrpcThreadsMax);
}

CompletionThreads::CompletionThreads(std::unique_ptr<grpc::CompletionQueue> queue,
                                     std::size_t count)
    : queue_(std::move(queue)) {
  for (std::size_t i = 0; i < count; ++i) threads_.emplace_back([this] { run(); });
}

CompletionThreads::~CompletionThreads() {
  queue_->Shutdown();
  for (auto& thread : threads_) thread.join();
}

void CompletionThreads::run() {
  name_this_thread("grpc");
  block_signals();
  stop_preempting_on_wakeup();
  void* tag = nullptr;
  bool ok = false;
  polls_completions = true;
  while (queue_->Next(&tag, &ok)) run_completion(tag, ok);
}

bool is_completion_thread() {
  return polls_completions;
}

InlineCompletion::InlineCompletion(grpc::CompletionQueue& queue) : queue_(queue.cq()) {}

/// CompletionQueue::DoThenAsyncNext() would also poll the sockets if the operation has not ended.
void InlineCompletion::run(absl::FunctionRef<void()> begin) const {
  if (polls_completions || is_completing_inline) return begin();
  grpc_completion_queue_thread_local_cache_init(queue_);
  begin();
  void* tag = nullptr;
  int result = 0;
  if (grpc_completion_queue_thread_local_cache_flush(queue_, &tag, &result) == 0) return;
  bool ok = result != 0;
  if (!static_cast<grpc::internal::CompletionQueueTag*>(tag)->FinalizeResult(&tag, &ok)) return;
  is_completing_inline = true;
  run_completion(tag, ok);
  is_completing_inline = false;
}

void* PendingOperations::tag(Completion completion) {
  hold();
  return new CompletionTag{std::move(completion), this};
}

void PendingOperations::release() {
  if (--count_ > 0) return;
  auto done = std::move(done_);
  std::move(done)();
}

}  // namespace millrace::node
