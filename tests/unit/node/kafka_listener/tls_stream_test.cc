#include "node/kafka_listener/tls_stream.h"

#include <cerrno>
#include <csignal>
#include <fstream>
#include <iterator>
#include <thread>

#include "base/random.h"
#include "node/kafka_listener/kafka_listener.h"
#include "node/loops/system_clock.h"
#include "node/tls/listener_tls.h"
#include "tests/support/catch.h"
#include "tests/unit/node/peer/certificates.h"
#include "tests/unit/node/temporary_directory.h"
#include "tests/unit/node/tls_client.h"

namespace millrace::node {
namespace {

constexpr std::string_view kQuestion = "who am I";

/// Answers every request with its own bytes, and kQuestion with the name of the user.
class Echo final : public RequestHandler {
 public:
  void on_request(broker::RequestId id, const broker::RequestContext& who,
                  SharedBytes frame) override {
    const auto name = SharedBytes::copy_of(as_bytes(who.principal));
    const bool is_question = as_text(frame.view()) == kQuestion;
    listener->reply(0, id, {.frame = BytesChain(is_question ? name : frame)});
  }
  void on_connection_closed(broker::ConnectionId /*id*/) override {}

  KafkaListener* listener = nullptr;
};

std::string framed(const std::string& body) {
  std::string all(4, '\0');
  store_be<std::int32_t>(reinterpret_cast<std::uint8_t*>(all.data()),
                         static_cast<std::int32_t>(body.size()));
  return all + body;
}

std::string content(const std::string& path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

/// Returns the user name that the listener sees; empty if the connection is closed.
std::string user_of(TlsClient& client) {
  client.send(framed(std::string(kQuestion)));
  const auto length = client.receive(4);
  if (length.size() < 4) return "";
  return client.receive(
      load_be<std::uint32_t>(reinterpret_cast<const std::uint8_t*>(length.data())));
}

/// A listener with TLS on a free port of loopback.
struct Bench {
  explicit Bench(ClientAuth auth = ClientAuth::kNone, const char* rules = "DEFAULT") {
    std::signal(SIGPIPE, SIG_IGN);
    const auto files = ca.issue(directory.path() + "/listener", TestCa::Wish{});
    TlsOptions options;
    options.listener = "SSL";
    options.key_store.pem = content(files.certificate_file) + content(files.key_file);
    options.trust_store.pem = content(files.ca_file);
    options.client_auth = auth;
    options.principal_rules = *PrincipalRules::parse(rules);
    auto tls = ListenerTls::open(options, "");
    REQUIRE_OK(tls);
    listener = std::make_unique<KafkaListener>(clock, KafkaListener::Options{},
                                               std::make_shared<BlockPool>(16 << 20),
                                               std::vector<KafkaListener::Part>{{&loop, &echo}});
    echo.listener = listener.get();
    loop.start();
    auto socket = ListeningSocket::open({"127.0.0.1", 0});
    REQUIRE_OK(socket);
    REQUIRE_OK(socket->listen());
    port = socket->local().port;
    std::vector<BoundListener> listeners;
    listeners.push_back({"SSL", false, std::move(*socket), std::move(*tls)});
    listener->start(std::move(listeners));
  }
  ~Bench() {
    listener->close_all();
    loop.stop();
  }
  TlsClient::Options with(const TestCa& from, const TestCa::Wish& wish = TestCa::Wish{}) {
    const auto files = from.issue(directory.path() + "/client", wish);
    return {.certificate_file = files.certificate_file, .key_file = files.key_file};
  }

  TemporaryDirectory directory;
  TestCa ca;
  SystemClock clock;
  Loop loop{"loop"};
  Echo echo;
  std::unique_ptr<KafkaListener> listener;
  std::uint16_t port = 0;
};

}  // namespace

TEST_CASE("requests of any size travel both ways under TLS") {
  Bench bench;
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    TlsClient client(bench.port, {.version_max = version});
    REQUIRE(client.is_connected());
    for (const std::size_t bytes : {8U, 100U, 16'384U, 70'000U, 1'048'700U, 5'000'000U}) {
      const auto frame = framed(std::string(bytes, 'm'));
      REQUIRE(client.send(frame));
      REQUIRE((client.receive(frame.size()) == frame));
    }
    REQUIRE(user_of(client) == "User:ANONYMOUS");
  }
}

TEST_CASE("requests that share a record of TLS are all answered") {
  Bench bench;
  TlsClient client(bench.port);
  std::string all;
  for (int i = 0; i < 300; ++i) all += framed("request " + std::to_string(i));
  REQUIRE(client.send(all));
  REQUIRE((client.receive(all.size()) == all));
}

TEST_CASE("random requests come back intact while the client reads late") {
  Bench bench;
  Random random(7);
  TlsClient client(bench.port);
  for (int round = 0; round < 20; ++round) {
    std::string all;
    for (int i = 0; i < 10; ++i)
      all += framed(std::string(random.below(300'000) + 8, static_cast<char>('a' + i)));
    // More than the buffers of both sockets hold would need a second thread, which OpenSSL forbids.
    for (std::size_t at = 0; at < all.size();) {
      const auto part = std::min<std::size_t>(random.below(200'000) + 1, all.size() - at);
      REQUIRE(client.send(std::string_view(all).substr(at, part)));
      at += part;
    }
    REQUIRE((client.receive(all.size()) == all));
  }
}

TEST_CASE("the certificate of a client names its user") {
  Bench bench(ClientAuth::kRequired, "RULE:^CN=(.*)$/$1/U");
  TlsClient client(bench.port, bench.with(bench.ca));
  REQUIRE(user_of(client) == "User:NODE");
  // A session can be resumed, and the user stays the same.
  auto again = bench.with(bench.ca);
  const std::unique_ptr<SSL_SESSION, decltype(&SSL_SESSION_free)> session(client.session(),
                                                                          &SSL_SESSION_free);
  again.session = session.get();
  TlsClient resumed(bench.port, again);
  REQUIRE(user_of(resumed) == "User:NODE");
  REQUIRE(resumed.has_resumed());
}

TEST_CASE("a rejected client gets a TLS alert each time") {
  Bench bench(ClientAuth::kRequired);
  const TestCa foreign;  // has the same name, so only the signature check fails
  const TestCa::Wish expired{.begins = std::chrono::hours(-9), .ends = std::chrono::hours(-1)};
  for (const std::string says : {"certificate required", "certificate expired", "unknown ca"}) {
    TlsClient::Options options;
    if (says == "certificate expired") options = bench.with(bench.ca, expired);
    if (says == "unknown ca") options = bench.with(foreign);
    for (int round = 0; round < 30; ++round) {
      TlsClient client(bench.port, options);
      client.send(framed(std::string(5000, 'x')));  // before the client has read the alert
      REQUIRE(client.receive(1).empty());
      INFO(client.problem());
      REQUIRE(client.problem().find(says) != std::string::npos);
    }
  }
  TlsClient good(bench.port, bench.with(bench.ca));
  REQUIRE(user_of(good) == "User:CN=node");
}

TEST_CASE("a certificate that no rule matches, and plain text, end the connection") {
  Bench bench(ClientAuth::kRequested, "RULE:^CN=admin$/admin/");
  TlsClient client(bench.port, bench.with(bench.ca));
  REQUIRE(user_of(client).empty());
  const NetClient plain(bench.port);
  REQUIRE(plain.send(framed(std::string(3000, '\0'))));
  errno = 0;
  REQUIRE(plain.receive(1).empty());
  REQUIRE(errno != ECONNRESET);
  TlsClient nobody(bench.port);
  REQUIRE(user_of(nobody) == "User:ANONYMOUS");
}

}  // namespace millrace::node
