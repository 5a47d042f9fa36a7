#include "node/peer/peers.h"

#include <fmt/format.h>

#include "base/check.h"
#include "node/log/log.h"
#include "node/loops/system_clock.h"
#include "node/peer/acceptor.h"
#include "node/peer/asks.h"
#include "node/peer/constants.h"
#include "node/peer/dialer.h"
#include "node/peer/grpc_settings.h"
#include "node/peer/probe.h"
#include "node/peer/replica_streams.h"
#include "node/peer/server.h"
#include "node/peer/tls_copies.h"

namespace millrace::node {
namespace {

PeerContext make_context(Loop& loop, const Peers::Options& options) {
  const auto gate = std::make_shared<LoopGate>(loop);
  auto counters = std::make_shared<CounterBook>();
  // Anybody may come with a certificate: lines are limited, and nothing is kept of it.
  auto lines = std::make_shared<LineLimit>(3, std::chrono::minutes(1));
  auto credentials = make_credentials(
      options.tls, options.cluster_id, [counters, gate, lines](TlsRole other, const Error& why) {
        counters->add(&PeerCounters::refused_here);
        if (other == TlsRole::kServer) return;  // the link that dialled it tells
        gate->post([lines, reason = why.message] {
          if (lines->allow(SystemClock().now()))
            log_warn("refused another node's certificate",
                     {{"reason", reason}, lines->take_suppressed()});
        });
      });
  return {loop,
          gate,
          HandshakeRules{options.cluster_id, options.self, options.tls.has_value()},
          std::move(credentials),
          std::move(counters),
          std::make_shared<CallTracker>(),
          Random(options.random_seed),
          nullptr,
          std::make_shared<HostLookup>(gate, options.look_up_host),
          nullptr,
          options.timeouts};
}

}  // namespace

struct Peers::Impl {
  Impl(Loop& loop, const Options& options, std::unique_ptr<TlsCopies> certificate, Handlers those)
      : tls(std::move(certificate)),
        context(make_context(loop, options)),
        handlers(std::move(those)),
        dialer(context, handlers),
        acceptor(context, handlers, [this](NodeId node) { dialer.on_contact(node); }),
        asks(context, dialer),
        random_seed(options.random_seed),
        look_up_host(options.look_up_host) {}

  Status listen(const Endpoint& bind, std::size_t threads) {
    Status status;
    // Whoever dials at once is served when our own address is known, which our Hello tells.
    context.gate->hold_back([&] {
      auto started = PeerServer::start(context.loop, bind, context.credentials.server, context.gate,
                                       threads, context.timeouts.connection, server_events());
      if (!started) {
        status = fail(started.error());
        return;
      }
      server = std::move(*started);
      context.queue = &server->queue();
      auto& advertised = context.rules.self.advertised;
      if (advertised.port == 0) advertised.port = server->port();
    });
    return status;
  }

  PeerServer::Events server_events() {
    return {[this](std::shared_ptr<FrameStream> stream) { acceptor.on_stream(std::move(stream)); },
            [this](Question question, const std::vector<std::string>& uris, Answer answer) {
              on_question(std::move(question), uris, std::move(answer));
            }};
  }

  void on_question(Question question, const std::vector<std::string>& uris, Answer answer) {
    if (auto ok = check_question(context.rules, question, uris); !ok) {
      context.counters->add(&PeerCounters::refused_here);
      return std::move(answer)(fail(ok.error()));
    }
    const auto* identity = acceptor.identity_of(question.from);
    if (identity == nullptr || identity->incarnation != question.incarnation) {
      return std::move(answer)(fail(ErrorCode::kWouldBlock,
                                    fmt::format("node {} has no stream to node {} now; try again",
                                                question.from.value(), question.to.value())));
    }
    context.counters->add(question.from, &PeerTraffic::asks_in);
    context.counters->add(question.from, &PeerTraffic::bytes_in, question.request.size());
    handlers.request(PeerIdentity(*identity), std::move(question.request), std::move(answer));
  }

  void stop() {
    if (std::exchange(stopped, true)) return;
    context.gate->close();
    context.hosts->close();
    dialer.close();
    acceptor.close();
    asks.close();
    if (server) server->stop();
    context.calls->wait_for_none();
  }

  const std::unique_ptr<TlsCopies> tls;  // none: plaintext
  PeerContext context;
  Handlers handlers;
  Dialer dialer;
  PeerAcceptor acceptor;
  Asks asks;
  std::unique_ptr<PeerServer> server;
  const std::uint64_t random_seed;
  const HostLookup::Function look_up_host;
  bool stopped = false;
};

Result<std::unique_ptr<Peers>> Peers::start(Loop& loop, Options options, Handlers handlers) {
  CHECK(handlers.admit && handlers.message && handlers.request);
  set_up_grpc();
  std::unique_ptr<TlsCopies> tls;
  if (options.tls) {
    ASSIGN_OR_RETURN(tls, TlsCopies::open(*options.tls, {options.cluster_id, options.self.node}));
    options.tls = tls->paths();
  }
  auto impl = std::make_unique<Impl>(loop, options, std::move(tls), std::move(handlers));
  RETURN_IF_ERROR(impl->listen(options.bind, options.grpc_threads));
  return std::unique_ptr<Peers>(new Peers(std::move(impl)));
}

Peers::Peers(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Peers::~Peers() {
  stop();
}

void Peers::stop() {
  impl_->stop();
}

void Peers::set_address(NodeId node, const Endpoint& address) {
  if (!impl_->stopped) impl_->dialer.set_address(node, address);
}

void Peers::set_seeds(std::vector<Endpoint> seeds) {
  if (!impl_->stopped) impl_->dialer.set_seeds(std::move(seeds));
}

void Peers::forget(NodeId node) {
  if (!impl_->stopped) impl_->dialer.forget(node);
}

std::unique_ptr<ReplicaStreams> Peers::open_replica_streams(Loop& loop,
                                                            ReplicaStreamHandlers handlers,
                                                            FrameMemory memory) {
  const auto& ours = impl_->context;
  const auto gate = std::make_shared<LoopGate>(loop);
  PeerContext context{loop,
                      gate,
                      ours.rules,
                      ours.credentials,
                      ours.counters,
                      std::make_shared<CallTracker>(),
                      Random(impl_->random_seed + 1),
                      std::move(memory),
                      std::make_shared<HostLookup>(gate, impl_->look_up_host),
                      ours.queue,
                      ours.timeouts};
  return std::make_unique<ReplicaStreams>(std::move(context), *impl_->server, std::move(handlers));
}

void Peers::send(raft::Message message) {
  impl_->dialer.send(message);
}

void Peers::send(NodeId to, const PeerStatus& status) {
  Link* const link = impl_->dialer.connected_link(to);
  if (link != nullptr && link->frame_version_max() >= kStatusFrameVersion)
    link->send(to, encode(Frame(status)));
}

void Peers::ask(NodeId to, SharedBytes request, Duration timeout, Answer done) {
  impl_->asks.ask(to, std::move(request), timeout, std::move(done));
}

void Peers::probe(const Endpoint& address, absl::AnyInvocable<void(bool all_refused) &&> done) {
  const auto& context = impl_->context;
  probe_endpoint(context.loop, context.gate, *context.hosts, address, std::move(done));
}

std::uint16_t Peers::port() const {
  return impl_->server->port();
}

PeerCounters Peers::counters() const {
  return impl_->context.counters->read();
}

std::optional<CertificateSample> Peers::certificate() const {
  if (!impl_->tls) return std::nullopt;
  return impl_->tls->sample();
}

}  // namespace millrace::node
