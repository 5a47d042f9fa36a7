#include "node/peer/completions.h"

#include <grpcpp/completion_queue.h>

#include <algorithm>

#include "node/loops/machine_limits.h"
#include "node/loops/threads.h"
#include "node/peer/constants.h"

namespace millrace::node {

void* completion_tag(Completion completion) {
  return new Completion(std::move(completion));
}

void discard_tag(void* tag) {
  delete static_cast<Completion*>(tag);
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
  while (queue_->Next(&tag, &ok)) {
    const std::unique_ptr<Completion> completion(static_cast<Completion*>(tag));
    std::move (*completion)(ok);
  }
}

void* PendingOperations::tag(Completion completion) {
  hold();
  return completion_tag([this, completion = std::move(completion)](bool ok) mutable {
    std::move(completion)(ok);
    release();
  });
}

void PendingOperations::release() {
  if (--count_ > 0) return;
  auto done = std::move(done_);
  std::move(done)();
}

}  // namespace millrace::node
