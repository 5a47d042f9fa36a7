#include "inspect/child/frame_socket.h"

#include <sys/socket.h>

#include "tests/unit/inspect/fixtures.h"

namespace millrace::inspect {

TEST_CASE("a frame socket stops waiting for a silent peer") {
  int sockets[2];
  REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM, 0, sockets) == 0);
  FrameSocket socket(sockets[0], {std::chrono::milliseconds(1)});
  const FrameSocket peer(sockets[1], {});
  REQUIRE_ERROR(socket.receive(10), ErrorCode::kTimedOut);
  REQUIRE_ERROR(socket.send(std::string(32 << 20, 'x')), ErrorCode::kTimedOut);
}

}  // namespace millrace::inspect
