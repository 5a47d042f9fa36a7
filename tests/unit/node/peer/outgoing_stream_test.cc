#include <sys/socket.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>
#include <filesystem>
#include <thread>

#include "tests/unit/node/peer/test_node.h"

namespace millrace::node {
namespace {

/// Returns the entry of /proc/self/fd for this process's socket with that local port, if any.
std::filesystem::path descriptor_with_port(std::uint16_t port) {
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    boost::asio::ip::tcp::endpoint local;
    auto size = static_cast<socklen_t>(local.capacity());
    if (getsockname(std::stoi(entry.path().filename()), local.data(), &size) == 0 &&
        local.port() == port)
      return entry.path();
  }
  return {};
}

}  // namespace

TEST_CASE("a connection that succeeds after its attempt has timed out is closed") {
  boost::asio::io_context context;
  boost::asio::ip::tcp::acceptor server(context, {boost::asio::ip::address_v4::loopback(), 0});
  TestNode::Wish options;
  options.connection_timeout = std::chrono::minutes(10);
  TestNode node(1, options);
  node.dial(NodeId(2), {"127.0.0.1", server.local_endpoint().port()});
  auto first_attempt = server.accept();
  const auto descriptor = descriptor_with_port(first_attempt.remote_endpoint().port());
  const auto socket = std::filesystem::read_symlink(descriptor);
  const auto second_attempt = server.accept();

  const std::array<char, 9> empty_http2_settings{0, 0, 0, 4};
  boost::asio::write(first_attempt, boost::asio::buffer(empty_http2_settings));
  const auto is_open = [&] {
    std::error_code ignored;
    return std::filesystem::read_symlink(descriptor, ignored) == socket;
  };
  for (int i = 0; i < 300 && is_open(); ++i)
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
  REQUIRE_FALSE(is_open());
  node.stop();  // does not wait for the second attempt
}

}  // namespace millrace::node
