#include "node/replication/frame_compressor.h"

#include "base/random.h"
#include "tests/support/catch.h"
#include "tests/support/recorded.h"
#include "tests/support/source_path.h"

namespace millrace::node {
namespace {

BytesChain incompressible(std::size_t size, std::uint64_t seed = 1) {
  Random random(seed);
  std::vector<std::uint8_t> bytes(size);
  for (std::uint8_t& each : bytes) each = static_cast<std::uint8_t>(random.next());
  return BytesChain(SharedBytes::own(std::move(bytes)));
}

TopicRecords in_topic(std::uint8_t topic, BytesChain bytes, bool may_compress = true) {
  return {TopicId(Uuid({topic})), std::move(bytes), may_compress};
}

/// Both ends of a replication stream.
struct CompressedStream {
  /// Requires that the frame arrives unchanged. Returns its size, or 0 if it is sent plain.
  std::size_t send(std::vector<TopicRecords> records) {
    const auto frame = sender.compress(header, records, slots, now);
    if (!frame) return 0;
    BytesChain plain(header);
    for (const TopicRecords& each : records) plain.append(each.batches);
    REQUIRE(BytesChain(receiver.decompress(frame->flatten(), slots).value()) == plain);
    return frame->size();
  }
  std::vector<std::uint8_t> frame_of(const std::string& text) {
    std::array records{in_topic(1, BytesChain(SharedBytes::copy_of(as_bytes(text))))};
    return sender.compress(header, records, slots, now).value().flatten();
  }

  SharedBytes header = SharedBytes::copy_of(as_bytes("header"));
  std::shared_ptr<MemoryBudget> memory = std::make_shared<MemoryBudget>(0);
  FrameCompressor sender{memory};
  FrameDecompressor receiver{
      memory, [](std::size_t size) { return std::make_shared<std::uint8_t[]>(size); }};
  std::uint32_t slots = 2;
  MonotonicTime now;
};

TEST_CASE("frame compression: a topic has a history, which no other topic shares") {
  CompressedStream stream;
  stream.slots = GENERATE(1, 2);
  for (const std::uint8_t topic : {1, 2, 3}) {
    REQUIRE(stream.send({in_topic(topic, incompressible(1'000))}) > 1'000);
    REQUIRE(stream.send({in_topic(topic, incompressible(1'000))}) < 100);
  }
}

TEST_CASE("frame compression: any mix of topics arrives, within the memory of the slots") {
  CompressedStream stream;
  Random random(3);
  for (int i = 0; i < 200; ++i) {
    if (i % 20 == 0) stream.slots = 1 + static_cast<std::uint32_t>(random.below(4));
    stream.now += std::chrono::milliseconds(random.below(500));
    std::vector<TopicRecords> records;
    while (records.empty() || random.chance(2, 3)) {
      const BytesChain piece = incompressible(1 + random.below(20'000), random.below(3));
      records.push_back(
          in_topic(static_cast<std::uint8_t>(1 + random.below(6)), piece, random.chance(3, 4)));
      for (auto more = random.below(20); more > 0; --more) records.back().batches.append(piece);
    }
    if (stream.send(records) == 0) continue;
    REQUIRE(stream.memory->used() <= stream.slots * kZstdStreamBytes);
    REQUIRE(stream.memory->used() > kZstdStreamBytes / 4);
  }
}

TEST_CASE("frame compression: a topic that does not shrink is sent plain, and sampled again") {
  CompressedStream stream;
  const auto records = in_topic(1, incompressible(FrameCompressor::kSampleBytes));
  REQUIRE(stream.send({records}) > 0);
  for (std::size_t i = 0; i < FrameCompressor::kSkippedSamples; ++i)
    REQUIRE(stream.send({records}) == 0);
  REQUIRE(stream.send({records}) > 0);
}

TEST_CASE("frame compression: the samples are forgotten when too many topics have one") {
  CompressedStream stream;
  const auto skipped = in_topic(1, incompressible(FrameCompressor::kSampleBytes));
  REQUIRE(stream.send({skipped}) > 0);
  std::vector<TopicRecords> others;
  for (std::size_t i = 1; i < FrameCompressor::kSampledTopicsMax; ++i) {
    const Uuid id({3, static_cast<std::uint8_t>(i >> 8), static_cast<std::uint8_t>(i)});
    others.push_back({TopicId(id), incompressible(1), true});
  }
  stream.send(others);
  REQUIRE(stream.send({skipped}) == 0);
  stream.send({in_topic(2, incompressible(1))});
  REQUIRE(stream.send({skipped}) > 0);
}

TEST_CASE("frame compression: a corrupt or truncated frame never gives other bytes") {
  const std::string text(5'000, 'x');
  const auto frame = CompressedStream().frame_of(text);
  for (std::size_t i = 0; i < frame.size(); ++i) {
    REQUIRE_ERROR(CompressedStream().receiver.decompress(ByteView(frame).first(i), 2),
                  ErrorCode::kMalformed);
    auto corrupt = frame;
    corrupt[i] ^= 0x10;
    const auto plain = CompressedStream().receiver.decompress(corrupt, 2);
    REQUIRE((!plain || as_text(plain->view()) == "header" + text));
  }
}

TEST_CASE("frame compression: a frame may not exceed its stated size or the receiver's limits") {
  CompressedStream stream;
  std::vector<std::uint8_t> frame;
  SECTION("a chunk expands further than it states") {
    const BytesChain zeros(SharedBytes::own(std::vector<std::uint8_t>(GENERATE(11, 1 << 22))));
    frame = encode_compressed_frame(
                {{BytesChain(zeros.pieces()[0].slice(0, 10)), ChunkKind::kBeginsStream, 0,
                  SharedBytes::own(ZstdSender(nullptr).compress(zeros))}},
                1)
                .flatten();
  }
  SECTION("the frame is too large") {
    frame = stream.frame_of(std::string(kDecompressedFrameBytesMax, 'x'));
  }
  SECTION("it has too many slots") {
    frame = encode_compressed_frame({{incompressible(10)}}, 3).flatten();
  }
  SECTION("it continues a stream that has not begun") {
    stream.frame_of("first");
    frame = stream.frame_of("second");
  }
  REQUIRE_ERROR(stream.receiver.decompress(frame, 2), ErrorCode::kMalformed);
}

TEST_CASE("frame compression: recorded frames are still read") {
  const std::string text = "the same records in two frames";
  CompressedStream stream;
  const auto frames = recorded::read_or_record(
      source_path("tests/golden/peer/replication_2.golden"),
      {{"begins", stream.frame_of(text)}, {"continues", stream.frame_of(text)}});
  REQUIRE(frames.size() == 2);
  for (const auto& [name, frame] : frames)
    REQUIRE(std::string(as_text(stream.receiver.decompress(frame, 1).value().view())) ==
            "header" + text);
}

}  // namespace

}  // namespace millrace::node
