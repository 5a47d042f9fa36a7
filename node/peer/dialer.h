#pragma once

#include <map>

#include "node/peer/link.h"
#include "node/peer/other_addresses.h"
#include "node/peer/peers.h"

namespace millrace::node {

/// Which addresses to dial, and by which link a node is reached.
///
/// Owner: Peers. On the loop.
/// 1. One link for every node with an address, and one for every seed that is nobody's address.
/// 2. One link at most is connected to one node; another that leads to it sleeps until that
///    connection is lost. The newest is kept, because the other side keeps the newest too.
class Dialer {
 public:
  Dialer(PeerContext& context, Peers::Handlers& handlers)
      : context_(context),
        handlers_(handlers),
        others_(context.loop, context.gate, context.hosts, [this] { reconcile(); }) {}
  ~Dialer() { close(); }

  void set_address(NodeId node, const Endpoint& address);
  void set_seeds(std::vector<Endpoint> seeds);
  void forget(NodeId node);
  /// This node has just dialled us: it is there, and need not be waited for.
  void on_contact(NodeId node);
  void send(const raft::Message& message);
  /// Ends every connection, for ever.
  void close();

  /// Null when the node is not connected.
  [[nodiscard]] Link* connected_link(NodeId node) const;

 private:
  using LinkPtr = std::shared_ptr<Link>;
  struct Wanted {
    Endpoint address;
    std::optional<NodeId> node;
  };

  [[nodiscard]] std::vector<Wanted> wanted() const;
  void reconcile();
  LinkPtr keep_or_make(std::vector<LinkPtr>& old, const Wanted& wanted);
  LinkPtr make(const Wanted& wanted);
  void on_connected(Link& link);
  void on_disconnected(Link& link);

  PeerContext& context_;
  Peers::Handlers& handlers_;
  std::map<NodeId, Endpoint> known_;
  std::vector<Endpoint> seeds_;
  OtherAddresses others_;  // of seeds that led to this node
  std::vector<LinkPtr> links_;
};

}  // namespace millrace::node
