#pragma once

#include "base/clock.h"
#include "broker/ports.h"
#include "node/disk/read_throttle.h"

namespace millrace::node {

/// Reports the bytes that a completed job has read to `throttle`, and returns how long the job's
/// result has to be delayed. Any thread.
[[nodiscard]] Duration charge_cold_job(ReadThrottle& throttle, const broker::ColdJob& job,
                                       const broker::ColdDone& done, MonotonicTime now);

}  // namespace millrace::node
