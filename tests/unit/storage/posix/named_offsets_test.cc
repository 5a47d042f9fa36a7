#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

#include <array>
#include <filesystem>

#include "storage/log_directory.h"
#include "storage/posix/posix_file_system.h"
#include "storage/whole_file.h"
#include "tests/support/catch.h"

/// Checkpoint files of version 0 name topics. Only the real file system has the file times that
/// show to which partition an entry belongs.
namespace millrace::storage {
namespace {

constexpr std::int64_t kFileWritten = 1'700'000'000;

struct Fixture {
  std::unique_ptr<FileSystem> files = make_posix_file_system();
  std::string path;
  AssignedPartition partition{{TopicId(Uuid({1})), PartitionIndex(0)}, "orders", 5};

  Fixture() {
    std::string name = (std::filesystem::temp_directory_path() / "millrace-named-XXXXXX").string();
    REQUIRE(mkdtemp(name.data()) != nullptr);
    path = name;
    REQUIRE_OK(
        LogDirectory::format(*files, path, {"cluster-1", NodeId(1), DirectoryId(Uuid({9}))}));
    REQUIRE_OK(open()->materialise({partition}, 5));
    for (const char* file : {kRecoveryPointFile, kLogStartFile}) {
      REQUIRE_OK(replace_whole_file(*files, path + file, as_bytes("0\n1\norders 0 7\n")));
      set_time(file, kFileWritten);
    }
  }
  ~Fixture() { std::filesystem::remove_all(path); }
  Fixture(const Fixture&) = delete;
  Fixture& operator=(const Fixture&) = delete;

  std::unique_ptr<LogDirectory> open() {
    auto directory = LogDirectory::open(*files, path, "cluster-1", NodeId(1));
    REQUIRE_OK(directory);
    return std::move(*directory);
  }
  void set_time(const std::string& file, std::int64_t seconds) const {
    const std::array<timespec, 2> times{timespec{seconds, 0}, timespec{seconds, 0}};
    REQUIRE(utimensat(AT_FDCWD, (path + file).c_str(), times.data(), 0) == 0);
  }
};

}  // namespace

TEST_CASE("named offsets: belong to the partition that was there when they were written") {
  Fixture f;
  f.set_time("/orders-0/partition.metadata", kFileWritten - 1);
  const auto found = f.open()->found();
  REQUIRE(found.size() == 1);
  REQUIRE(found[0].recovery_point == Offset(7));
  REQUIRE(found[0].recorded_end == Offset(7));
  REQUIRE(found[0].log_start == Offset(7));
}

TEST_CASE("named offsets: are those of a deleted topic if the partition is younger") {
  Fixture f;
  f.set_time("/orders-0/partition.metadata", kFileWritten);
  const auto found = f.open()->found();
  REQUIRE(found.size() == 1);
  REQUIRE_FALSE(found[0].recovery_point.has_value());
  REQUIRE_FALSE(found[0].recorded_end.has_value());
  REQUIRE_FALSE(found[0].log_start.has_value());
}

TEST_CASE("named offsets: are current after an orderly stop, whatever times a copy has") {
  Fixture f;
  f.set_time("/orders-0/partition.metadata", kFileWritten + 1);
  REQUIRE_OK(f.open()->mark_clean());
  REQUIRE(f.open()->found()[0].log_start == Offset(7));
}

}  // namespace millrace::storage
