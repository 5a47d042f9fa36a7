#include "node/metadata_log/first_voters.h"

#include "node/metadata_log/metadata_partition.h"
#include "tests/support/catch.h"
#include "tests/unit/metadata_log/quorum_disk.h"

namespace millrace::node {

TEST_CASE("the file of the first voters and its removal are durable, and corruption is reported") {
  QuorumDisk disk;
  const FirstVoters file(disk.files, "/d");
  const std::vector<NodeId> voters{NodeId(1), NodeId(7)};
  REQUIRE_OK(file.write(voters));
  disk.files.power_cut();
  REQUIRE(file.read().value() == voters);
  REQUIRE(disk.files.flip_bit(
      std::string("/d/") + kMetadataLogDirectory + "/" + FirstVoters::kFileName, 7, 0));
  REQUIRE(file.read().error().code == ErrorCode::kCorrupt);
  REQUIRE_OK(file.remove());
  disk.files.power_cut();
  REQUIRE(file.read().value().empty());
}

}  // namespace millrace::node
