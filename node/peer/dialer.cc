#include "node/peer/dialer.h"

#include <algorithm>

namespace millrace::node {

void Dialer::set_address(NodeId node, const Endpoint& address) {
  if (node == context_.rules.self.node) return;
  known_[node] = address;
  reconcile();
}

void Dialer::set_seeds(std::vector<Endpoint> seeds) {
  seeds_ = std::move(seeds);
  others_.clear();
  reconcile();
}

void Dialer::forget(NodeId node) {
  known_.erase(node);
  reconcile();
}

void Dialer::on_contact(NodeId node) {
  for (const auto& link : links_) {
    const bool leads_there =
        link->expected() == node || (link->remote() && link->remote()->node == node);
    if (leads_there) link->hurry();
  }
}

void Dialer::close() {
  others_.clear();
  for (const auto& link : links_) link->close();
  links_.clear();
}

std::vector<Dialer::Wanted> Dialer::wanted() const {
  std::vector<Wanted> all;
  for (const auto& [node, address] : known_) all.push_back({address, node});
  auto seeds = seeds_;
  const auto& others = others_.addresses();
  seeds.insert(seeds.end(), others.begin(), others.end());
  for (const auto& seed : seeds) {
    const bool twice = std::any_of(all.begin(), all.end(),
                                   [&](const Wanted& each) { return each.address == seed; });
    if (!twice && seed != context_.rules.self.advertised) all.push_back({seed, std::nullopt});
  }
  return all;
}

void Dialer::reconcile() {
  auto old = std::exchange(links_, {});
  for (const auto& each : wanted()) links_.push_back(keep_or_make(old, each));
  for (const auto& link : old) link->close();
  // One that made way for a link that is closed now has to come back, and new ones begin.
  for (const auto& link : links_) {
    if (!link->is_asleep()) continue;
    const auto& remote = link->remote();
    const bool is_self = remote && remote->node == context_.rules.self.node;
    if (!is_self && (!remote || connected_link(remote->node) == nullptr)) link->dial();
  }
}

/// A seed's link goes on as that of the node that turned out to be there.
Dialer::LinkPtr Dialer::keep_or_make(std::vector<LinkPtr>& old, const Wanted& wanted) {
  const auto found = std::find_if(old.begin(), old.end(), [&](const LinkPtr& link) {
    if (link->address() != wanted.address) return false;
    if (link->expected() == wanted.node) return true;
    return !link->expected() && (!link->is_connected() || link->remote()->node == *wanted.node);
  });
  if (found == old.end()) return make(wanted);
  auto link = std::move(*found);
  old.erase(found);
  if (!link->expected() && wanted.node) link->expect(*wanted.node);
  return link;
}

Dialer::LinkPtr Dialer::make(const Wanted& wanted) {
  Link::Events events{.connected = [this](Link& link) { on_connected(link); },
                      .disconnected = [this](Link& link) { on_disconnected(link); },
                      .refused =
                          [this](const Endpoint& address, const Error& why) {
                            if (handlers_.refused) handlers_.refused(address, why);
                          },
                      .duplicate =
                          [this](const PeerIdentity& other, const Error& why) {
                            if (handlers_.duplicate) handlers_.duplicate(other, why);
                          }};
  return std::make_shared<Link>(context_, wanted.address, wanted.node, std::move(events));
}

Link* Dialer::connected_link(NodeId node) const {
  for (const auto& link : links_) {
    if (link->is_connected() && link->remote()->node == node) return link.get();
  }
  return nullptr;
}

void Dialer::on_connected(Link& link) {
  const auto remote = *link.remote();
  if (remote.node == context_.rules.self.node) {
    others_.look_behind(link.address());
    return link.sleep();
  }
  bool is_news = true;
  for (const auto& other : links_) {
    if (other.get() == &link || !other->is_connected() || other->remote()->node != remote.node) {
      continue;
    }
    is_news = is_news && other->remote()->incarnation != remote.incarnation;
    other->sleep();
  }
  context_.counters->add(remote.node, &PeerTraffic::connections_out);
  if (is_news && handlers_.connected) handlers_.connected(remote);
}

void Dialer::on_disconnected(Link& link) {
  const NodeId node = link.remote()->node;
  for (const auto& other : links_) {
    if (other->is_asleep() && other->remote() && other->remote()->node == node) other->dial();
  }
}

void Dialer::send(const raft::Message& message) {
  const NodeId to = message.to.id;
  if (auto* const link = connected_link(to)) return link->send(to, encode(Frame(message)));
  context_.counters->add(to, &PeerTraffic::messages_dropped);
}

}  // namespace millrace::node
