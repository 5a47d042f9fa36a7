#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "tests/unit/node/peer/test_node.h"

namespace millrace::node {

TEST_CASE("a connection that succeeds after its attempt has timed out is closed") {
  boost::asio::io_context context;
  boost::asio::ip::tcp::acceptor server(context, {boost::asio::ip::address_v4::loopback(), 0});
  TestNode::Wish options;
  options.connection_timeout = std::chrono::minutes(10);
  TestNode node(1, options);
  node.dial(NodeId(2), {"127.0.0.1", server.local_endpoint().port()});
  auto first_attempt = server.accept();
  const auto second_attempt = server.accept();

  const std::array<char, 9> empty_http2_settings{0, 0, 0, 4};
  boost::asio::write(first_attempt, boost::asio::buffer(empty_http2_settings));
  std::array<char, 4096> received{};
  bool is_closed = false;
  boost::asio::async_read(first_attempt, boost::asio::buffer(received),
                          [&](const auto& error, std::size_t) { is_closed = error.failed(); });
  context.run_for(std::chrono::seconds(30));
  REQUIRE(is_closed);
  node.stop();  // does not wait for the second attempt
}

}  // namespace millrace::node
