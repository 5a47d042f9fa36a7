#include "node/peer/server.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/security/credentials.h>

#include <future>

#include "tests/support/catch.h"
#include "tests/unit/node/peer/test_node.h"

namespace millrace::node {
namespace {

/// A call that sends no message, by a client that is no node.
class SilentCall final : public grpc::ClientBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer> {
 public:
  SilentCall(std::uint16_t port, const std::string& method) {
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
    channel_ = grpc::CreateCustomChannel("ipv4:127.0.0.1:" + std::to_string(port),
                                         grpc::InsecureChannelCredentials(), arguments);
    grpc::GenericStub(channel_).PrepareBidiStreamingCall(&context_, method, {}, this);
  }

  grpc::StatusCode end_writes_and_wait() {
    StartWritesDone();
    StartCall();
    return status_.get_future().get();
  }

 private:
  void OnDone(const grpc::Status& status) override { status_.set_value(status.error_code()); }

  std::shared_ptr<grpc::Channel> channel_;
  grpc::ClientContext context_;
  std::promise<grpc::StatusCode> status_;
};

TEST_CASE("an unknown method is answered as unimplemented") {
  TestNode node(1);
  SilentCall call(node.peers().port(), "/millrace.peer.v1.Peer/Later");
  REQUIRE(call.end_writes_and_wait() == grpc::StatusCode::UNIMPLEMENTED);
}

TEST_CASE("each released method is known, and fails a call that has no message") {
  TestNode node(1);
  REQUIRE(SilentCall(node.peers().port(), "/millrace.peer.v1.Peer/Ask").end_writes_and_wait() ==
          grpc::StatusCode::INTERNAL);
  REQUIRE(SilentCall(node.peers().port(), "/millrace.peer.v1.Peer/Quorum").end_writes_and_wait() ==
          grpc::StatusCode::ABORTED);
  // This node has no replication streams.
  REQUIRE(
      SilentCall(node.peers().port(), "/millrace.peer.v1.Peer/Replicate").end_writes_and_wait() ==
      grpc::StatusCode::UNAVAILABLE);
}

}  // namespace
}  // namespace millrace::node
