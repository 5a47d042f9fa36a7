#include "tests/support/recorded.h"

#include <array>
#include <fstream>
#include <iterator>

#include "controller/metadata/apply.h"
#include "node/metadata_log/formation.h"
#include "node/metadata_log/metadata_partition.h"
#include "node/metadata_log/quorum_state.h"
#include "node/metadata_log/snapshot_file.h"
#include "storage/whole_file.h"
#include "tests/support/catch.h"
#include "tests/support/sim_file_system.h"
#include "tests/support/source_path.h"

/// Files of a node's disk as released programs wrote them, kept for ever:
/// tests/golden/disk/README.md.
namespace millrace::node {
namespace {

using recorded::Bytes;
using recorded::Pieces;

const std::string kFolder = source_path("tests/golden/disk/");
constexpr TimestampMs kNow{1'700'000'000'000};

/// A recording and whether this program still writes what it holds.
struct Version {
  int number;
  bool is_written;
};

std::string path_of(const char* format, const Version& version, const char* suffix = ".golden") {
  return kFolder + std::string(format) + "_" + std::to_string(version.number) + suffix;
}

/// What was recorded. Where this program writes that version, it writes the same.
Pieces replay(const char* format, const Version& version, const Pieces& now) {
  const auto path = path_of(format, version);
  auto then = recorded::read_or_record(path, now);
  INFO(path);
  REQUIRE_FALSE(then.empty());
  if (version.is_written) REQUIRE(then == now);
  return then;
}

Uuid id(std::uint8_t number) {
  std::array<std::uint8_t, Uuid::kBytes> bytes{};
  bytes.fill(number);
  return Uuid(bytes);
}
raft::Replica replica(std::int32_t node) {
  return {NodeId(node), DirectoryId(id(static_cast<std::uint8_t>(node)))};
}
raft::VoterSet voters() {
  return raft::VoterSet({replica(1), replica(2), replica(3)});
}

/// A disk with the directory /d, and files that were recorded of another.
struct Disk {
  Disk() {
    REQUIRE_OK(files.create_directory("/d"));
    REQUIRE_OK(files.sync_directory("/"));
  }
  explicit Disk(const Pieces& pieces) : Disk() {
    for (const auto& [name, bytes] : pieces) put(name, bytes);
  }
  void put(const std::string& name, const Bytes& bytes) {
    const auto path = "/d/" + name;
    REQUIRE_OK(storage::ensure_directory(files, storage::directory_of(path)));
    REQUIRE_OK(storage::replace_whole_file(files, path, bytes));
  }
  Bytes content(const std::string& name) {
    const auto bytes = storage::read_whole_file(files, "/d/" + name);
    REQUIRE_OK(bytes);
    REQUIRE(bytes->has_value());
    return **bytes;
  }
  /// Everything below /d.
  Pieces all() {
    Pieces pieces;
    for (const auto& path : files.files()) {
      const auto name = path.substr(3);
      pieces.emplace_back(name, content(name));
    }
    return pieces;
  }

  sim::SimFileSystem files{1, {}};
};

/// Calls check() with each byte of `name` in turn changed to another.
template <class Check>
void with_each_byte_flipped(Disk& disk, const std::string& name, Check check) {
  const auto size = disk.files.size_of("/d/" + name);
  for (std::uint64_t at = 0; at < size; ++at) {
    const auto bit = static_cast<unsigned>(at % 8);
    INFO(name << ", byte " << at);
    REQUIRE(disk.files.flip_bit("/d/" + name, at, bit));
    check();
    REQUIRE(disk.files.flip_bit("/d/" + name, at, bit));
  }
}

// The snapshot file

constexpr SnapshotId kSnapshot{Offset(6), LeaderEpoch(1)};
constexpr std::array kSnapshotVersions{Version{1, true}};

controller::ImagePtr recorded_image() {
  using namespace controller;
  const TopicId topic(id(20));
  const std::vector<MetadataTransaction> entries{
      {ClusterRecord{id(10)}, FeatureRecord{"millrace.version", 1}},
      {BrokerRecord{NodeId(1),
                    "az-a",
                    {{"PLAINTEXT", "b1.example", 9092}},
                    IncarnationId(id(30)),
                    DirectoryId(id(1)),
                    std::nullopt,
                    Endpoint{"CONTROLLER", "b1.example", 9093},
                    {1, 1}}},
      {BrokerFenceRecord{NodeId(1), false}},
      {TopicRecord{topic, "orders"}, PartitionRecord{{topic, PartitionIndex(0)},
                                                     {{NodeId(1)},
                                                      {NodeId(1)},
                                                      NodeId(1),
                                                      LeaderEpoch(3),
                                                      PartitionEpoch(4),
                                                      {DirectoryId(id(1))}}}},
      {ConfigRecord{topic, "retention.ms", "1000"},
       ConfigRecord{std::nullopt, "num.partitions", "3"}},
      {ProducerIdsRecord{ProducerId(2000)}},
  };
  auto image = MetadataImage::empty();
  for (const auto& records : entries) {
    const auto next = apply_records(*image, records);
    REQUIRE_OK(next);
    image = *next;
  }
  return image;
}

/// What the recorded snapshot is, as text that was recorded with it.
std::string recorded_description(const Version& version, const std::string& now) {
  const auto path = path_of("snapshot_file", version, ".txt");
  std::ifstream file(path);
  const std::string then{std::istreambuf_iterator<char>(file), {}};
  if (!then.empty() || std::getenv("MILLRACE_RECORD") == nullptr) return then;
  std::ofstream(path) << now;
  return now;
}

// The place for votes

constexpr std::array kStateVersions{Version{1, false}, Version{2, true}};

QuorumState::Content state(std::int32_t number, const Version& version) {
  QuorumState::Content content{
      {raft::Term(number), replica(number)}, Offset(100 * number), Offset(10 * number)};
  if (version.number == 1) return content;
  content.settled_end = Offset(50 * number);
  content.hard.fresh = number == 1;
  return content;
}

/// The file as it is new, after one record, and after two.
Pieces states_now() {
  Disk disk;
  auto quorum_state = QuorumState::open(disk.files, "/d");
  REQUIRE_OK(quorum_state);
  Pieces pieces;
  for (std::int32_t records = 0; records <= 2; ++records) {
    if (records > 0) REQUIRE_OK(quorum_state->record(state(records, kStateVersions.back())));
    pieces.emplace_back(std::to_string(records), disk.content(QuorumState::kFileName));
  }
  return pieces;
}

// What a formation makes

constexpr std::array kFormationVersions{Version{1, true}};

Formation formation(bool is_voter) {
  return {{"cluster-1", NodeId(1), DirectoryId(id(1))},
          is_voter ? std::optional(voters()) : std::nullopt};
}
/// By the kind of node, and the name of the file.
constexpr const char* kVoter = "voter/";
constexpr const char* kJoining = "joining/";

Pieces formed_now() {
  Pieces pieces;
  for (const bool is_voter : {true, false}) {
    Disk disk;
    REQUIRE_OK(form(disk.files, "/d", formation(is_voter), kNow));
    for (const auto& [name, bytes] : disk.all()) {
      pieces.emplace_back((is_voter ? kVoter : kJoining) + name, bytes);
    }
  }
  return pieces;
}

Pieces of_kind(const Pieces& pieces, const std::string& kind) {
  Pieces found;
  for (const auto& [name, bytes] : pieces) {
    if (name.starts_with(kind)) found.emplace_back(name.substr(kind.size()), bytes);
  }
  return found;
}

}  // namespace

TEST_CASE("recorded snapshot files are read, and written, as they were") {
  Disk now;
  REQUIRE_OK(write_snapshot(now.files, "/d", kSnapshot, {voters(), recorded_image()}, kNow));
  for (const auto& version : kSnapshotVersions) {
    const auto then = replay("snapshot_file", version, now.all());
    REQUIRE(then.size() == 1);
    Disk disk(then);
    REQUIRE(list_snapshots(disk.files, "/d").value() == std::vector{kSnapshot});
    const auto read = read_snapshot(disk.files, "/d", kSnapshot);
    REQUIRE_OK(read);
    REQUIRE(read->voters == voters());
    REQUIRE(read->image->describe() == recorded_description(version, read->image->describe()));
    with_each_byte_flipped(disk, then[0].first, [&] {
      const auto flipped = read_snapshot(disk.files, "/d", kSnapshot);
      REQUIRE_ERROR(flipped, ErrorCode::kCorrupt);
      REQUIRE(flipped.error().message.starts_with("/d/" + then[0].first));
    });
  }
}

TEST_CASE("recorded places for votes are read, and written, as they were") {
  const std::string name = QuorumState::kFileName;
  for (const auto& version : kStateVersions) {
    const auto then = replay("quorum_state", version, states_now());
    REQUIRE(then.size() == 3);
    for (std::int32_t records = 0; records <= 2; ++records) {
      Disk disk({{name, then[static_cast<std::size_t>(records)].second}});
      const auto expected = records == 0 ? std::nullopt : std::optional(state(records, version));
      REQUIRE(QuorumState::look(disk.files, "/d").value() == expected);
      // No single byte is worth a vote: the copy beside it counts.
      with_each_byte_flipped(
          disk, name, [&] { REQUIRE(QuorumState::look(disk.files, "/d").value() == expected); });
    }
  }
}

TEST_CASE("recorded formations are read, and written, as they were") {
  for (const auto& version : kFormationVersions) {
    const auto then = replay("formation", version, formed_now());
    for (const bool is_voter : {true, false}) {
      Disk disk(of_kind(then, is_voter ? kVoter : kJoining));
      const auto identity = storage::LogDirectory::identity_of(disk.files, "/d");
      REQUIRE_OK(identity);
      REQUIRE(*identity == formation(is_voter).identity);
      REQUIRE_OK(check_formed(disk.files, "/d"));
      const auto directory = std::string("/d/") + kMetadataLogDirectory;
      const SnapshotId first{Offset(0), LeaderEpoch(0)};
      const auto snapshot = read_snapshot(disk.files, directory, first);
      REQUIRE(snapshot.has_value() == is_voter);
      if (is_voter) REQUIRE(snapshot->voters == voters());
    }
  }
}

TEST_CASE("a recorded meta.properties with a byte flipped is refused, or another directory's") {
  // Kafka's format has no checksum: what still reads is another identity, which start compares.
  Disk disk(of_kind(replay("formation", kFormationVersions.back(), formed_now()), kVoter));
  with_each_byte_flipped(disk, "meta.properties", [&] {
    const auto flipped = storage::LogDirectory::identity_of(disk.files, "/d");
    if (flipped) {
      REQUIRE(*flipped != formation(true).identity);
    } else {
      REQUIRE(flipped.error().code == ErrorCode::kCorrupt);
      REQUIRE(flipped.error().message.find("/d/meta.properties") != std::string::npos);
    }
  });
}

}  // namespace millrace::node
