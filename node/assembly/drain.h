#pragma once

#include <future>

#include "node/loops/loop.h"

namespace millrace::node {

/// Waits until everything that was posted to the loop before has run. Not on the loop itself.
inline void drain(Loop& loop) {
  std::promise<void> reached;
  loop.post([&reached] { reached.set_value(); });
  reached.get_future().wait();
}

}  // namespace millrace::node
