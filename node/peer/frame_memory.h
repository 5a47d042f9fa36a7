#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

namespace millrace::node {

/// Allocates at least the given number of uninitialised bytes, on any thread. It exists because
/// fresh pages for every large frame cost more than the copy into them. If empty, gRPC's own memory
/// is used.
using FrameMemory = std::function<std::shared_ptr<std::uint8_t[]>(std::size_t)>;

}  // namespace millrace::node
