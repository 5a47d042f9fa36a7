#include "storage/posix/zero_ahead.h"

#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <string>

#include "storage/posix/descriptor_cache.h"
#include "tests/support/catch.h"

namespace millrace::storage {
namespace {

constexpr std::uint64_t kStep = ZeroAhead::kStepBytes;
constexpr std::uint64_t kSize = 4 * kStep;

/// Full of 'x' where a preallocated file is unwritten, so that the zeros can be seen.
struct MarkedFile {
  MarkedFile() {
    const std::string marks(2 * kSize, 'x');
    REQUIRE(::write(file.fd(), marks.data(), marks.size()) == std::ssize(marks));
    ahead.reset(kSize);
  }

  /// The range of zeros that one write causes; {0, 0}: none.
  std::pair<std::uint64_t, std::uint64_t> zeros_for(std::uint64_t position, std::uint64_t count) {
    ahead.before_write(file.fd(), position, count);
    std::string bytes(2 * kSize, 'x');
    REQUIRE(::pread(file.fd(), bytes.data(), bytes.size(), 0) == std::ssize(bytes));
    const std::size_t first = bytes.find('\0');
    if (first == std::string::npos) return {0, 0};
    const std::size_t end = bytes.rfind('\0') + 1;
    REQUIRE(bytes.find('x', first) == end);
    std::ranges::fill(bytes, 'x');
    REQUIRE(::pwrite(file.fd(), bytes.data(), bytes.size(), 0) == std::ssize(bytes));
    return {first, end};
  }

  Descriptor file{::memfd_create("journal", 0)};
  ZeroAhead ahead;
};

using Range = std::pair<std::uint64_t, std::uint64_t>;
constexpr Range kNone{0, 0};

TEST_CASE("small writes get one step of zeros ahead, and the next when that is used up") {
  MarkedFile journal;
  REQUIRE(journal.zeros_for(0, 100) == Range{100, kStep});
  REQUIRE(journal.zeros_for(100, 100) == kNone);
  REQUIRE(journal.zeros_for(kStep - 100, 100) == kNone);
  REQUIRE(journal.zeros_for(kStep, 100) == Range{kStep + 100, 2 * kStep});
}

TEST_CASE("a large write gets no zeros, and later zeros begin behind it") {
  MarkedFile journal;
  REQUIRE(journal.zeros_for(0, 2 * kStep) == kNone);
  REQUIRE(journal.zeros_for(0, 100) == kNone);
  REQUIRE(journal.zeros_for(2 * kStep, 100) == Range{2 * kStep + 100, 3 * kStep});
}

TEST_CASE("zeros end with the preallocated size, and a second filling gets none") {
  MarkedFile journal;
  REQUIRE(journal.zeros_for(kSize - 200, 100) == Range{kSize - 100, kSize});
  REQUIRE(journal.zeros_for(kSize, 100) == kNone);
  REQUIRE(journal.zeros_for(0, 100) == kNone);
}

TEST_CASE("a file that is not preallocated gets no zeros") {
  MarkedFile segment;
  segment.ahead.reset(0);
  REQUIRE(segment.zeros_for(0, 100) == kNone);
}

}  // namespace
}  // namespace millrace::storage
