#include "storage/writer/space_reserve.h"

#include "storage/whole_file.h"
#include "tests/support/catch.h"
#include "tests/support/sim_file_system.h"

namespace millrace::storage {
namespace {

constexpr const char* kFile = "/d/.reserve";

struct Disk {
  Disk() { REQUIRE_OK(ensure_directory(files, "/d")); }
  std::uint64_t size() {
    const auto file = files.open(kFile, OpenMode::kRead);
    return file ? (*file)->size().value() : 0;
  }
  sim::SimFileSystem files{1, {}};
};

}  // namespace

TEST_CASE("space is reserved as far as there is some") {
  const struct {
    std::uint64_t free;
    std::uint64_t wanted;
    std::uint64_t taken;
  } cases[] = {
      {64 << 20, 8 << 20, 8 << 20},        {8 << 20, 8 << 20, 8 << 20},
      {(8 << 20) - 1, 8 << 20, 7 << 20},   {4 << 20, 8 << 20, 3'764'768},  // at least 7 of 8 parts
      {1 << 20, 1 << 20, 1 << 20},         {(1 << 20) - 1, 8 << 20, 0},
      {64 << 20, kReserveBytesMin - 1, 0}, {0, 8 << 20, 0},
  };
  for (const auto& each : cases) {
    INFO(each.free << " free");
    Disk disk;
    disk.files.set_capacity(each.free);
    REQUIRE(reserve_space(disk.files, "/d", each.wanted).value() == each.taken);
    REQUIRE(disk.size() == each.taken);
    REQUIRE(disk.files.exists(kFile).value() == (each.taken > 0));
  }
}

TEST_CASE("a reserve is there after a power cut, and gone when it is given up") {
  Disk disk;
  REQUIRE_OK(release_space(disk.files, "/d"));
  REQUIRE(reserve_space(disk.files, "/d", 2 << 20).value() == 2 << 20);
  disk.files.power_cut();
  REQUIRE(disk.size() == 2 << 20);
  REQUIRE(reserve_space(disk.files, "/d", 4 << 20).value() == 4 << 20);
  REQUIRE(disk.size() == 4 << 20);
  REQUIRE_OK(release_space(disk.files, "/d"));
  disk.files.power_cut();
  REQUIRE_FALSE(disk.files.exists(kFile).value());
}

TEST_CASE("a disk that fails is an error, not a disk without space") {
  Disk whole;
  const auto before = whole.files.call_count();
  REQUIRE_OK(reserve_space(whole.files, "/d", 2 << 20));
  const auto calls = whole.files.call_count() - before;
  REQUIRE(calls >= 2);
  for (std::uint64_t call = 0; call < calls; ++call) {
    Disk disk;
    disk.files.fail_call(call, ErrorCode::kIo);
    REQUIRE_ERROR(reserve_space(disk.files, "/d", 2 << 20), ErrorCode::kIo);
  }
}

TEST_CASE("a small file system is not eaten up") {
  Disk disk;
  disk.files.set_capacity(std::uint64_t{1} << 40);
  REQUIRE(reserve_goal(disk.files, "/d").value() == kReserveBytesMax);
  disk.files.set_capacity(96 << 20);
  REQUIRE(reserve_goal(disk.files, "/d").value() == 3 << 20);
}

}  // namespace millrace::storage
