#pragma once

#include <cstdint>

namespace millrace::node {

/// Tells malloc to keep some freed memory of each arena. gRPC encrypts a frame of 1 MiB into slices
/// of 8 KiB and frees them together; by default malloc then returns their pages to the kernel, and
/// the next frame faults them in again. Requires: before the first thread.
void keep_freed_memory();

/// Returns the allocator's free pages to the system. Takes milliseconds; any thread.
void return_freed_memory();

/// Returns the resident memory of this process, without mapped files; 0 if it is unknown.
std::uint64_t anonymous_resident_bytes();

}  // namespace millrace::node
