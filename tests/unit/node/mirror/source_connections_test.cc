#include "node/mirror/source_connections.h"

#include <fmt/format.h>
#include <poll.h>

#include <array>
#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/write.hpp>
#include <fstream>
#include <future>

#include "node/aws/aws_identities.h"
#include "proto/kafka/codec/frame.h"
#include "proto/kafka/messages/sasl_authenticate.h"
#include "proto/kafka/messages/sasl_handshake.h"
#include "tests/support/catch.h"
#include "tests/support/contains.h"
#include "tests/unit/node/temporary_directory.h"

namespace millrace::node {
namespace {

/// A broker on loopback with one connection at a time, served by the test's thread.
class BearerBroker {
 public:
  [[nodiscard]] std::uint16_t port() const { return acceptor_.local_endpoint().port(); }

  /// Accepts a connection, and returns the request with its token.
  std::string admit(std::chrono::milliseconds session_lifetime) {
    require_input(acceptor_.native_handle());
    socket_ = acceptor_.accept();
    REQUIRE_CONTAINS(receive().value(), "OAUTHBEARER");
    respond(kafka::encode_response(0, 1, kafka::SaslHandshakeResponse()).value().flatten());
    std::string request = receive().value();
    kafka::SaslAuthenticateResponse response;
    response.session_lifetime_ms = session_lifetime.count();
    respond(kafka::encode_response(0, 1, response).value().flatten());
    return request;
  }

  /// Returns nothing if the client has closed the connection.
  std::optional<std::string> receive() {
    require_input(socket_.native_handle());
    std::array<std::uint8_t, 4> length{};
    boost::system::error_code error;
    boost::asio::read(socket_, boost::asio::buffer(length), error);
    if (error) return std::nullopt;
    std::string frame(load_be<std::uint32_t>(length.data()), '\0');
    boost::asio::read(socket_, boost::asio::buffer(frame));
    return frame;
  }

  void respond(ByteView frame) {
    std::array<std::uint8_t, 4> length{};
    store_be(length.data(), static_cast<std::uint32_t>(frame.size()));
    boost::asio::write(socket_,
                       boost::asio::buffer(std::string(as_text(length)).append(as_text(frame))));
  }

 private:
  static void require_input(int descriptor) {
    pollfd wanted{descriptor, POLLIN, 0};
    REQUIRE(::poll(&wanted, 1, 20'000) == 1);
  }

  boost::asio::io_context context_;
  boost::asio::ip::tcp::acceptor acceptor_{context_, {boost::asio::ip::address_v4::loopback(), 0}};
  boost::asio::ip::tcp::socket socket_{context_};
};

/// A mirror with made-up AWS keys and two bootstrap servers. It is its own clock.
struct IamMirror final : Clock {
  IamMirror() {
    std::ofstream(directory.path() + "/old.properties") << fmt::format(
        "bootstrap.servers=127.0.0.1:{},127.0.0.1:{}\nsecurity.protocol=SASL_PLAINTEXT\n"
        "sasl.mechanism=AWS_MSK_IAM\nsasl.oauthbearer.config=region=eu-west-1\n",
        first.port(), second.port());
    loop.start();
  }
  ~IamMirror() override {
    loop.stop();
    pool.stop();
  }
  [[nodiscard]] MonotonicTime now() const override { return MonotonicTime(elapsed.load()); }
  [[nodiscard]] TimestampMs wall_now() const override {
    return TimestampMs(elapsed.load().count());
  }

  void send_at(std::chrono::milliseconds time) {
    elapsed = time;
    std::promise<Result<SharedBytes>> next;
    response = next.get_future();
    loop.post([this, next = std::move(next)]() mutable {
      delivery = std::move(next);
      connections.send({broker::SourceConnectionId(1), "old", std::nullopt,
                        BytesChain(SharedBytes::copy_of(as_bytes("request")))});
    });
  }

  void require_exchange() {
    REQUIRE(first.receive() == "request");
    first.respond(as_bytes("response"));
    REQUIRE(std::string(as_text(response.get().value().view())) == "response");
  }

  BearerBroker first;
  BearerBroker second;
  TemporaryDirectory directory;
  std::atomic<std::chrono::milliseconds> elapsed{std::chrono::milliseconds(0)};
  std::promise<Result<SharedBytes>> delivery;  // on the loop
  std::future<Result<SharedBytes>> response;
  storage::HeapMemory memory;
  AwsIdentities identities{{[](const std::string& name) {
                              return name.find("ACCESS_KEY") != std::string::npos ? "KEY" : "";
                            },
                            nullptr, ""},
                           *this};
  Loop loop{"loop"};
  IoPool pool{"pool", 1};
  SourceConnections connections{
      {loop, *this, pool, memory, identities, directory.path()},
      [this](broker::SourceResponse done) { delivery.set_value(std::move(done.frame)); }};
};

TEST_CASE("source connections: a session is replaced before its end, at the same broker") {
  using std::chrono::seconds;
  IamMirror mirror;
  mirror.send_at(seconds(0));
  const std::string old_token = mirror.first.admit(seconds(100));
  mirror.require_exchange();
  mirror.send_at(seconds(74));
  mirror.require_exchange();

  mirror.send_at(seconds(75));
  REQUIRE(!mirror.first.receive());
  REQUIRE(mirror.first.admit(seconds(100)) != old_token);
  mirror.require_exchange();
  mirror.send_at(seconds(149));
  mirror.require_exchange();
}

TEST_CASE("source connections: a session without a lifetime is kept") {
  IamMirror mirror;
  mirror.send_at(std::chrono::hours(0));
  mirror.first.admit(std::chrono::hours(0));
  mirror.require_exchange();
  mirror.send_at(std::chrono::hours(100));
  mirror.require_exchange();
}

}  // namespace
}  // namespace millrace::node
