#include "node/mirror/source_connections.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/err.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <boost/asio/connect.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/read.hpp>
#include <boost/asio/ssl.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/write.hpp>
#include <tuple>

#include "node/aws/aws_identities.h"
#include "node/log/log.h"
#include "node/mirror/source_authentication.h"
#include "node/mirror/source_tls.h"
#include "node/tls/stores.h"
#include "security/aws/kafka_token.h"
#include "security/base64.h"
#include "security/client/host_check.h"

namespace millrace::node {
namespace {

/// The time to resolve one address, connect to it and complete the TLS handshake.
constexpr std::chrono::seconds kSourceConnectTimeout{5};
/// Kafka's limit for a request, and so for a batch, with room for the rest of a response.
constexpr std::int32_t kSourceFrameBytesMax = 128 << 20;
/// How often a connection checks whether its AWS credentials have arrived.
constexpr std::chrono::milliseconds kAwsPollInterval{20};
/// How often a connection tries again if MSK gets too many new connections.
constexpr int kConnectionRateRetriesMax = 8;

struct LoadedSource {
  SourceOptions options;
  std::shared_ptr<SSL_CTX> tls;
};

Result<SourceOptions> read_source_file(const std::string& directory, const std::string& mirror) {
  TlsStoreOptions file;
  file.file = fmt::format("{}/{}.properties", directory, mirror);
  file.setting = "the source's file";
  const Result<std::string> text = read_store(file);
  if (!text) {
    return fail(ErrorCode::kInvalidConfig,
                text.error().message + "; every node needs it in millrace.mirror.sources.dir");
  }
  return parse_source_file(*text, file.file);
}

Result<LoadedSource> load_source(const std::string& directory, const std::string& mirror) {
  LoadedSource source;
  ASSIGN_OR_RETURN(source.options, read_source_file(directory, mirror));
  if (source.options.tls) {
    ASSIGN_OR_RETURN(source.tls, make_source_tls_context(*source.options.tls));
  }
  if (source.options.aws) {
    auto options = aws::with_region(
        *source.options.aws, source.options.bootstrap_servers.front().host, aws::process_context());
    if (!options) return fail_in(source.options.file, options.error());
    source.options.aws = *std::move(options);
  }
  if (!source.options.ignored_lines.empty()) {
    const std::string lines = fmt::format("{}", fmt::join(source.options.ignored_lines, " "));
    warn_once("mirror " + lines, "these properties have no effect on a mirror",
              {{"mirror", mirror}, {"lines", lines}});
  }
  return source;
}

std::string new_scram_nonce() {
  std::array<std::uint8_t, 24> bytes{};
  CHECK(RAND_bytes(bytes.data(), bytes.size()) == 1);
  return to_base64(as_text(bytes));
}

/// Random, because the connections of all shards and nodes are refused at the same time.
std::chrono::milliseconds connection_rate_delay() {
  std::uint8_t share = 0;
  CHECK(RAND_bytes(&share, 1) == 1);
  return aws::kMskReconnectDelay + aws::kMskReconnectDelay * share / UINT8_MAX;
}

}  // namespace

/// One connection to a broker of a source: it connects, authenticates, and then exchanges one frame
/// at a time. Its pending operations keep it alive; after close() they do nothing.
class SourceSocket : public std::enable_shared_from_this<SourceSocket> {
 public:
  using Done = std::function<void(Result<SharedBytes>)>;

  SourceSocket(const SourceConnections::Context& context, Done done)
      : context_(context), done_(std::move(done)) {}

  /// Sends the first request. Without a broker it tries the bootstrap servers from `first_server`
  /// on.
  void open(broker::SourceRequest request, std::size_t first_server) {
    first_request_ = std::move(request.frame);
    on_pool([directory = context_.directory,
             mirror = request.mirror] { return load_source(directory, mirror); },
            [this, broker = std::move(request.broker), first_server](Result<LoadedSource> loaded) {
              if (!loaded) return done_(fail(std::move(loaded).error()));
              source_ = std::move(*loaded);
              untried_ = broker ? std::vector{*broker} : source_.options.bootstrap_servers;
              const auto shift = static_cast<std::ptrdiff_t>(first_server % untried_.size());
              std::ranges::rotate(untried_, untried_.begin() + shift);
              get_credentials_and_connect();
            });
  }

  void send(const BytesChain& frame) {
    exchange(frame, [this](SharedBytes response) {
      has_responded_ = true;
      done_(std::move(response));
    });
  }

  [[nodiscard]] const HostPort& address() const { return address_; }
  [[nodiscard]] bool is_session_ending() const {
    return session_ending_at_ && context_.clock.now() >= *session_ending_at_;
  }

  void close() {
    ++attempt_;
    boost::system::error_code ignored;
    std::ignore = socket_.close(ignored);
    resolver_.cancel();
    timer_.cancel();
  }

 private:
  using Tcp = boost::asio::ip::tcp;
  using TlsStream = boost::asio::ssl::stream<Tcp::socket&>;
  using OnFrame = std::function<void(SharedBytes)>;

  /// Returns a completion handler that calls `next` after a success, unless the attempt is over.
  template <class Next>
  auto then(Next next) {
    return [self = shared_from_this(), attempt = attempt_, tls = tls_, next = std::move(next)](
               const boost::system::error_code& error, auto&&... results) mutable {
      if (attempt != self->attempt_) return;
      if (error) return self->give_up(self->explain(error));
      next(std::forward<decltype(results)>(results)...);
    };
  }

  /// Runs `work` on the I/O pool, and then `next` with its result on the loop.
  template <class Work, class Next>
  void on_pool(Work work, Next next) {
    context_.pool.post_background([&loop = context_.loop, weak = weak_from_this(),
                                   attempt = attempt_, work = std::move(work),
                                   next = std::move(next)]() mutable {
      loop.post([weak, attempt, result = work(), next = std::move(next)]() mutable {
        const auto self = weak.lock();
        if (self && self->attempt_ == attempt) next(std::move(result));
      });
    });
  }

  void after(Duration delay, std::function<void()> next) {
    timer_.expires_after(delay);
    timer_.async_wait(then(std::move(next)));
  }

  /// Repeats `call` until it no longer returns kWouldBlock, and passes its result to `next`.
  template <class Call, class Next>
  void poll(const Call& call, const Next& next) {
    const auto result = call();
    if (result || result.error().code != ErrorCode::kWouldBlock) return next(result);
    after(kAwsPollInterval, [this, call, next] { poll(call, next); });
  }

  void get_credentials_and_connect() {
    if (!source_.options.aws) return connect_next();
    poll(
        [this, options = *source_.options.aws, since = context_.clock.now()] {
          return context_.aws_identities.credentials(options, since);
        },
        [this](const Result<aws::Credentials>& credentials) {
          if (!credentials) return done_(fail_in(source_.options.file, credentials.error()));
          aws_credentials_ = *credentials;
          connect_next();
        });
  }

  void connect_next() {
    address_ = untried_.front();
    untried_.erase(untried_.begin());
    tls_.reset();
    timer_.expires_after(kSourceConnectTimeout);
    timer_.async_wait([self = shared_from_this(), attempt = attempt_](const auto& error) {
      if (error || attempt != self->attempt_ || self->is_connected_) return;
      self->give_up(fmt::format("no connection within {} s; check the address and the firewall",
                                kSourceConnectTimeout.count()));
    });
    resolver_.async_resolve(address_.host, std::to_string(address_.port),
                            then([this](const Tcp::resolver::results_type& endpoints) {
                              boost::asio::async_connect(socket_, endpoints,
                                                         then([this](const auto&) { secure(); }));
                            }));
  }

  void secure() {
    boost::system::error_code ignored;
    std::ignore = socket_.set_option(Tcp::no_delay(true), ignored);
    if (!source_.options.tls) return authenticate();
    SSL_CTX_up_ref(source_.tls.get());
    boost::asio::ssl::context owner(source_.tls.get());
    tls_ = std::make_shared<TlsStream>(socket_, owner);
    expect_tls_host(tls_->native_handle(), address_.host, source_.options.tls->verifies_host);
    tls_->async_handshake(boost::asio::ssl::stream_base::client, then([this] { authenticate(); }));
  }

  void authenticate() {
    is_connected_ = true;
    timer_.cancel();
    std::shared_ptr<SourceAuthentication> sasl;
    if (const auto& options = source_.options.aws) {
      const TimestampMs now = context_.clock.wall_now();
      sasl = std::make_shared<SourceAuthentication>(
          aws::kafka_token(*options, aws_credentials_, now), aws_credentials_);
    } else if (const auto& credentials = source_.options.credentials) {
      sasl = std::make_shared<SourceAuthentication>(*credentials, new_scram_nonce());
    } else {
      return send(first_request_);
    }
    continue_authentication(sasl, sasl->first_request());
  }

  void continue_authentication(const std::shared_ptr<SourceAuthentication>& sasl,
                               const BytesChain& request) {
    exchange(request, [this, sasl](const SharedBytes& response) {
      on_pool([sasl, response] { return sasl->on_response(response); },
              [this, sasl](const Result<std::optional<BytesChain>>& next) {
                if (!next) return on_authentication_failure(next.error(), sasl->is_refused());
                if (*next) return continue_authentication(sasl, **next);
                if (const auto lifetime = sasl->session_lifetime(); lifetime.count() > 0)
                  session_ending_at_ = context_.clock.now() + lifetime * 3 / 4;
                send(first_request_);
              });
    });
  }

  void on_authentication_failure(const Error& error, bool is_refused) {
    const std::string why = "authentication failed: " + error.message;
    if (!source_.options.aws || !is_refused) return give_up(why);
    close();
    if (aws::is_connection_rate_refusal(why)) return connect_again_later(why);
    poll(
        [this, why, options = *source_.options.aws, since = context_.clock.now()] {
          return context_.aws_identities.explain_refusal(options, {aws_credentials_, why}, since);
        },
        [this, why](const Result<std::string>& cause) {
          give_up(cause ? why + "; " + *cause : why);
        });
  }

  void connect_again_later(const std::string& why) {
    if (++connection_rate_retries_ > kConnectionRateRetriesMax)
      return give_up(why +
                     "; MSK limits new connections, so look for clients that reconnect often");
    is_connected_ = false;
    untried_.push_back(address_);
    after(connection_rate_delay(), [this] { get_credentials_and_connect(); });
  }

  void exchange(const BytesChain& frame, OnFrame on_frame) {
    request_.resize(length_.size());
    store_be(request_.data(), static_cast<std::int32_t>(frame.size()));
    for (const SharedBytes& piece : frame.pieces())
      request_.insert(request_.end(), piece.view().begin(), piece.view().end());
    auto written = then([this, on_frame = std::move(on_frame)](std::size_t) {
      read(boost::asio::buffer(length_),
           then([this, on_frame](std::size_t) { read_frame(on_frame); }));
    });
    if (tls_)
      return boost::asio::async_write(*tls_, boost::asio::buffer(request_), std::move(written));
    boost::asio::async_write(socket_, boost::asio::buffer(request_), std::move(written));
  }

  template <class Handler>
  void read(boost::asio::mutable_buffer into, Handler handler) {
    // Asio's default condition would read at most 64 KiB at a time.
    const auto until_full = [size = into.size()](const auto& error, std::size_t done) {
      return error ? std::size_t{0} : size - done;
    };
    if (tls_) return boost::asio::async_read(*tls_, into, until_full, std::move(handler));
    boost::asio::async_read(socket_, into, until_full, std::move(handler));
  }

  void read_frame(const OnFrame& on_frame) {
    const auto length = load_be<std::int32_t>(length_.data());
    if (length <= 0 || length > kSourceFrameBytesMax) {
      constexpr std::uint8_t kTlsAlert = 0x15;
      return give_up(length_[0] == kTlsAlert && !tls_
                         ? "it responds with TLS; set security.protocol to SSL or SASL_SSL"
                         : "it does not respond in Kafka's protocol; check the port");
    }
    const auto size = static_cast<std::size_t>(length);
    const std::shared_ptr<std::uint8_t[]> block = context_.memory.block(size);
    read(boost::asio::buffer(block.get(), size), then([block, size, on_frame](std::size_t) {
           on_frame(SharedBytes(block, ByteView(block.get(), size)));
         }));
  }

  [[nodiscard]] std::string explain(const boost::system::error_code& error) const {
    namespace errors = boost::asio::error;
    if (error.category() == errors::get_ssl_category()) {
      const long verdict = tls_ ? SSL_get_verify_result(tls_->native_handle()) : X509_V_OK;
      if (verdict == X509_V_OK)
        return fmt::format("TLS failed: {}; check security.protocol and ssl.keystore.location",
                           error.message());
      return fmt::format(
          "its certificate is not accepted: {}; check ssl.truststore.location, or without it the "
          "system's package ca-certificates",
          X509_verify_cert_error_string(verdict));
    }
    const bool is_closed = error == errors::eof || error == errors::connection_reset ||
                           error == errors::broken_pipe ||
                           error == boost::asio::ssl::error::stream_truncated;
    if (!is_closed) return error.message();
    return has_responded_ && (source_.options.credentials || source_.options.aws)
               ? "it has closed the connection"
               : "it has closed the connection; if it does so each time, check security.protocol";
  }

  /// Tries the next bootstrap server if no connection was made, and otherwise reports the error.
  void give_up(const std::string& why) {
    close();
    if (!is_connected_ && !untried_.empty()) return connect_next();
    done_(fail(ErrorCode::kIo, fmt::format("the source at {} ({}): {}", to_string(address_),
                                           source_.options.file, why)));
  }

  const SourceConnections::Context context_;
  const Done done_;
  Tcp::resolver resolver_{context_.loop.context()};
  Tcp::socket socket_{context_.loop.context()};
  boost::asio::steady_timer timer_{context_.loop.context()};
  std::shared_ptr<TlsStream> tls_;  // an operation of an earlier attempt may outlive that attempt
  LoadedSource source_;
  aws::Credentials aws_credentials_;
  std::optional<MonotonicTime> session_ending_at_;
  int connection_rate_retries_ = 0;
  std::vector<HostPort> untried_;
  HostPort address_;
  std::uint64_t attempt_ = 0;
  bool is_connected_ = false;
  bool has_responded_ = false;
  BytesChain first_request_;
  std::vector<std::uint8_t> request_;
  std::array<std::uint8_t, 4> length_{};
};

SourceConnections::SourceConnections(Context context,
                                     std::function<void(broker::SourceResponse)> deliver)
    : context_(std::move(context)), deliver_(std::move(deliver)) {}

SourceConnections::~SourceConnections() = default;

void SourceConnections::send(broker::SourceRequest request) {
  std::shared_ptr<SourceSocket>& socket = sockets_[request.connection];
  if (socket) {
    if (!socket->is_session_ending()) return socket->send(request.frame);
    // MSK refuses a re-authentication if the name of the role's session has changed. The new
    // connection goes to the same broker, whose API versions the shard knows.
    request.broker = socket->address();
    socket->close();
  }
  socket = std::make_shared<SourceSocket>(
      context_, [this, id = request.connection](Result<SharedBytes> frame) {
        if (!frame) close(id);
        deliver_({id, std::move(frame)});
      });
  const std::size_t first_server = request.broker ? 0 : bootstrap_count_++;
  socket->open(std::move(request), first_server);
}

void SourceConnections::close(broker::SourceConnectionId connection) {
  if (const auto socket = sockets_.extract(connection)) socket.mapped()->close();
}

}  // namespace millrace::node
