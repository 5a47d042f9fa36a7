#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>

#include "tests/support/relay.h"
#include "tests/unit/node/peer/test_node.h"

namespace millrace::node {
namespace {

/// Completes the HTTP/2 handshake, and returns whether the client then closes the connection.
bool is_closed_after_handshake(boost::asio::io_context& context,
                               boost::asio::ip::tcp::socket& connection) {
  const std::array<char, 9> empty_http2_settings{0, 0, 0, 4};
  boost::asio::write(connection, boost::asio::buffer(empty_http2_settings));
  std::array<char, 4096> received{};
  bool is_closed = false;
  boost::asio::async_read(connection, boost::asio::buffer(received),
                          [&](const auto& error, std::size_t) { is_closed = error.failed(); });
  context.run_for(std::chrono::seconds(30));
  return is_closed;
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
  const auto second_attempt = server.accept();
  REQUIRE(is_closed_after_handshake(context, first_attempt));
  node.stop();  // does not wait for the second attempt
}

TEST_CASE("a connection for requests that succeeds after an address change is closed") {
  TestNode::Wish options;
  options.connection_timeout = std::chrono::minutes(10);
  TestNode client(1, options);
  TestNode server(2, options);
  sim::Relay relay({.server_port = server.address().port});
  client.dial(server.id(), {"127.0.0.1", relay.port()});
  client.wait_for_connection();
  relay.stop_listening();
  boost::asio::io_context context;
  boost::asio::ip::tcp::acceptor old_address(
      context, {boost::asio::ip::address_v4::loopback(), relay.port()});
  REQUIRE_FALSE(client.ask(server.id(), "first", std::chrono::seconds(2)).get());
  auto connection = old_address.accept();

  client.dial(server);
  client.wait_for_connection(2);
  REQUIRE(client.ask(server.id(), "second").get());
  REQUIRE(is_closed_after_handshake(context, connection));
}

}  // namespace millrace::node
