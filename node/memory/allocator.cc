#include "node/memory/allocator.h"

#include <malloc.h>
#include <unistd.h>

#include <fstream>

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

std::uint64_t anonymous_resident_bytes() {
  std::uint64_t total = 0;
  std::uint64_t resident = 0;
  std::uint64_t of_files = 0;
  std::ifstream("/proc/self/statm") >> total >> resident >> of_files;
  return (resident - of_files) * static_cast<std::uint64_t>(sysconf(_SC_PAGESIZE));
}

}  // namespace millrace::node
