#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/executor.h"
#include "node/loops/mutex.h"
#include "node/peer/completions.h"

namespace grpc {
class AsyncGenericService;
class ByteBuffer;
class ServerCompletionQueue;
class Status;
}  // namespace grpc

namespace millrace::node {

/// A gRPC call that another node has started, of any method.
///
/// Any thread. Shared with gRPC until the call is over.
/// 1. One read and one write are outstanding at most.
/// 2. No operation begins after finish() or after the other side has gone; its completion is
///    dropped then.
class IncomingCall {
 public:
  /// Receives null if the server has stopped.
  using OnCall = absl::AnyInvocable<void(std::shared_ptr<IncomingCall>) &&>;

  /// Waits for one call. `arrived` runs on a thread of the queue. `released` runs when gRPC is done
  /// with the call, even if no call arrived.
  static void request(grpc::AsyncGenericService& service, grpc::ServerCompletionQueue& queue,
                      OnCall arrived, Task released);

  IncomingCall();
  ~IncomingCall();

  [[nodiscard]] const std::string& method() const;
  /// Empty without TLS.
  [[nodiscard]] std::vector<std::string> certificate_uris() const;
  /// `ended` runs after the last completion. Requires: called from `arrived`.
  void on_end(Task ended) { ended_ = std::move(ended); }

  void read(grpc::ByteBuffer* into, Completion completion);
  void write(const grpc::ByteBuffer& message, Completion completion);
  /// Writes the message and then ends the call with success.
  void write_last(const grpc::ByteBuffer& message);
  void finish(const grpc::Status& status);

 private:
  struct Grpc;

  void on_over();

  const std::unique_ptr<Grpc> grpc_;
  PendingOperations pending_;
  Task ended_;
  Mutex mutex_;
  bool over_ ABSL_GUARDED_BY(mutex_) = false;
};

}  // namespace millrace::node
