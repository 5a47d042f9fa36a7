#pragma once

#include "base/clock.h"
#include "node/loops/loop.h"

namespace millrace::node {

/// Runs the task on the loop after the delay. If the loop stops first, the task is destroyed with
/// the loop. Requires: the caller is on the loop.
void post_after(Loop& loop, Duration delay, Task task);

}  // namespace millrace::node
