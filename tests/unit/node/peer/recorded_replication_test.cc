#include "node/replication/frame_codec.h"
#include "tests/support/catch.h"
#include "tests/support/recorded.h"
#include "tests/support/source_path.h"

/// Frames of replication as released programs sent them: tests/golden/peer/README.md.
namespace millrace::node {
namespace {

/// One of each kind in version 1 of the frames.
ReplicaFrame frame_of(const std::string& name) {
  using broker::DataClass;
  const TopicPartitionId id{TopicId(Uuid({7, 1})), PartitionIndex(3)};
  const LeaderEpoch epoch(5);
  const broker::SessionNumber session(300);
  const auto records = [](std::string_view text) {
    return BytesChain(SharedBytes::copy_of(as_bytes(text)));
  };
  if (name == "attach") {
    return {DataClass::kInSync,
            {broker::AttachRequest{id,
                                   epoch,
                                   session,
                                   BrokerEpoch(40),
                                   Offset(10),
                                   LeaderEpoch(4),
                                   Offset(90),
                                   Offset(80),
                                   true,
                                   {8 << 20, 4 << 20}}}};
  }
  if (name == "ack") {
    return {DataClass::kInSync,
            {broker::ReplicaAck{id, epoch, session, Offset(95), DataClass::kCatchUp, 1 << 20}}};
  }
  if (name == "attach_answer") {
    return {DataClass::kInSync,
            {broker::AttachResponse{id, epoch, session, broker::AttachOutcome::kDiverged,
                                    Offset(85), LeaderEpoch(3)},
             broker::AttachResponse{id, epoch, session}}};
  }
  return {DataClass::kCatchUp,
          {broker::ReplicaData{id, epoch, session, Offset(90), Offset(88), Offset(10),
                               DataClass::kCatchUp, 0xdeadbeef, records("batches")},
           broker::ReplicaData{
               id, epoch, session, Offset(97), Offset(97), Offset(10), DataClass::kInSync, 0, {}}}};
}

}  // namespace

TEST_CASE("recorded frames of replication are read and written as they were") {
  recorded::Pieces now;
  for (const auto* name : {"ack", "attach", "attach_answer", "data"}) {
    now.emplace_back(name, encode(frame_of(name)).flatten());
  }
  const auto kept =
      recorded::read_or_record(source_path("tests/golden/peer/replication_1.golden"), now);
  REQUIRE(kept == now);
  for (const auto& [name, bytes] : kept) {
    INFO(name);
    const auto read = decode_replica_frame(SharedBytes::own(bytes));
    REQUIRE_OK(read);
    REQUIRE(*read == frame_of(name));
  }
}

}  // namespace millrace::node
