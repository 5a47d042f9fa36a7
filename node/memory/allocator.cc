#include "node/memory/allocator.h"

#include <malloc.h>

namespace millrace::node {
namespace {

constexpr int kKeptBytesPerArena = 4 << 20;
/// Larger blocks are mapped one by one. malloc stops adapting this limit once the other is set.
constexpr int kArenaBlockBytesMax = 8 << 20;

}  // namespace

void keep_freed_memory() {
  // An allocator that ignores these options is only slower.
  static_cast<void>(mallopt(M_TRIM_THRESHOLD, kKeptBytesPerArena));
  static_cast<void>(mallopt(M_MMAP_THRESHOLD, kArenaBlockBytesMax));
}

void return_freed_memory() {
  static_cast<void>(malloc_trim(0));
}

}  // namespace millrace::node
