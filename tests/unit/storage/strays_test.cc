#include "storage/strays.h"

#include "storage/whole_file.h"
#include "tests/unit/storage/directory_life.h"

namespace millrace::storage {
namespace {

TEST_CASE("a partition that is set aside twice leaves two directories") {
  sim::SimFileSystem files(1, {});
  REQUIRE_OK(LogDirectory::format(files, "/d", {"c", NodeId(1), DirectoryId(Uuid({1}))}));
  const auto directory = LogDirectory::open(files, "/d", "c", NodeId(1));
  REQUIRE_OK(directory);
  for (const std::int64_t offset : {10, 20}) {
    REQUIRE_OK((*directory)
                   ->materialise({{{TopicId(Uuid({2})), PartitionIndex(0)}, "t", offset}}, offset));
    REQUIRE_OK(replace_whole_file(files, "/d/t-0/records", as_bytes(std::string(1'000, 'x'))));
    REQUIRE_OK((*directory)->materialise({}, offset + 1));
  }
  const auto kept = std::ranges::count_if(files.files(), [](const std::string& path) {
    return path.ends_with(std::string(kStraySuffix) + "/records");
  });
  REQUIRE(kept == 2);
}

}  // namespace
}  // namespace millrace::storage
