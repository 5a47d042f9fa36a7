// Fuzzes what a mirror reads. The first byte of an input selects whether the rest is the records of
// a Fetch response or the file that describes the source. The mutator starts from valid inputs.

#include <algorithm>
#include <random>
#include <string_view>
#include <vector>

#include "base/check.h"
#include "broker/mirror/source_batches.h"
#include "node/mirror/source_file.h"
#include "tests/unit/proto/kafka/records/golden.h"

using namespace millrace;

extern "C" std::size_t LLVMFuzzerMutate(std::uint8_t* data, std::size_t size, std::size_t size_max);

namespace {

enum Kind : std::uint8_t { kRecords, kFile, kKinds };
constexpr unsigned kFromValidOneIn = 16;
constexpr LeaderEpoch kOwnEpoch{3};
/// Beyond the longest gap that a mirror fills.
constexpr Offset kSourceHighWatermark{std::int64_t{1} << 44};
constexpr std::string_view kValidFile = R"(bootstrap.servers=a:1,SSL://[::1]:2
security.protocol=SASL_SSL
sasl.mechanism=PLAIN
sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required \
  username="mirror" password="\u00e9 \" x";
ssl.keystore.location=/a.p12
ssl.endpoint.identification.algorithm=
)";
constexpr std::string_view kValidAwsFile = R"(bootstrap.servers=a:1
security.protocol=SASL_SSL
sasl.mechanism=OAUTHBEARER
sasl.jaas.config=a.IAMLoginModule required awsRoleArn="arn:a:role/r" awsStsRegion=a-1;
sasl.oauthbearer.metadata.authentication.type=aws_iam
sasl.oauthbearer.config=region=a-1,audience=a\\,b,duration_seconds=60,tag_a=b
)";

/// The copies of accepted batches have every offset once, our epoch, and valid checksums.
void check_records(ByteView records) {
  const broker::SourceBatches batches =
      broker::check_source_batches(records, kSourceHighWatermark, true);
  if (batches.valid.empty()) return;
  const Offset end = batches.valid.back().header.end_offset();
  storage::HeapMemory memory;
  const auto copies = broker::build_copies(batches.valid, Offset(0), end, kOwnEpoch, memory);
  if (!copies) {
    CHECK(copies.error().code == ErrorCode::kUnsupported);
    return;
  }
  Offset next{0};
  for (kafka::BatchRun run(copies->view()); !run.rest().empty();) {
    const kafka::BatchView batch = run.next().value().value();
    CHECK(batch.header.base_offset == next && batch.header.leader_epoch == kOwnEpoch);
    CHECK(kafka::batch_crc_holds(batch.header, batch.bytes));
    next = batch.header.end_offset();
  }
  CHECK(next == end);
}

void check_file(std::string_view text) {
  const auto options = node::parse_source_file(text, "old.properties");
  if (!options) {
    CHECK(options.error().code == ErrorCode::kInvalidConfig);
    CHECK_MSG(options.error().message.find("old.properties") != std::string::npos,
              options.error().message);
    return;
  }
  CHECK(!options->bootstrap_servers.empty());
  CHECK(!options->credentials || !options->credentials->password.empty());
}

std::vector<std::uint8_t> valid_input(std::minstd_rand& random) {
  std::vector<std::uint8_t> input{static_cast<std::uint8_t>(random() % kKinds)};
  if (input[0] == kFile) {
    const std::string_view file = random() % 2 == 0 ? kValidFile : kValidAwsFile;
    input.insert(input.end(), file.begin(), file.end());
    return input;
  }
  const auto& golden = kafka::golden_batches();
  for (std::int64_t offset = 0; offset < 3'000; offset += 1'000) {
    const std::vector<std::uint8_t>& batch = golden[random() % golden.size()].bytes;
    input.insert(input.end(), batch.begin(), batch.end());
    store_be(input.data() + input.size() - batch.size(), offset);
  }
  return input;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const ByteView bytes(data + 1, size - 1);
  if (data[0] % kKinds == kRecords) {
    check_records(bytes);
  } else {
    check_file(as_text(bytes));
  }
  return 0;
}

extern "C" std::size_t LLVMFuzzerCustomMutator(std::uint8_t* data, std::size_t size,
                                               std::size_t size_max, unsigned seed) {
  std::minstd_rand random(seed);
  if (random() % kFromValidOneIn == 0) {
    const std::vector<std::uint8_t> input = valid_input(random);
    size = std::min(input.size(), size_max);
    std::copy_n(input.begin(), size, data);
  }
  return LLVMFuzzerMutate(data, size, size_max);
}
