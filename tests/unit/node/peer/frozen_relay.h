#pragma once

#include <atomic>
#include <thread>

#include "node/net/endpoint.h"

namespace millrace::node {

/// Relays connections on 127.0.0.1 to another local port. Once frozen, it neither reads, writes nor
/// closes any connection, like a machine that has vanished.
class FrozenRelay {
 public:
  explicit FrozenRelay(Endpoint to);
  ~FrozenRelay();

  [[nodiscard]] Endpoint address() const { return address_; }
  void freeze() { is_frozen_ = true; }

 private:
  void run();

  const Endpoint to_;
  ListeningSocket socket_;
  const Endpoint address_;
  std::atomic<bool> is_frozen_ = false;
  std::atomic<bool> is_over_ = false;
  std::thread thread_;
};

}  // namespace millrace::node
