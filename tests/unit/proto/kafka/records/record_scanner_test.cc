#include "proto/kafka/records/record_scanner.h"

#include "proto/kafka/records/batch_builder.h"
#include "proto/kafka/records/record_reader.h"
#include "proto/kafka/records/validate_records.h"
#include "tests/support/catch.h"

namespace millrace::kafka {
namespace {

using ScannedRecords = std::optional<std::vector<std::pair<TimestampMs, bool>>>;

ScannedRecords read_whole(const BatchHeader& header, ByteView body) {
  ScannedRecords records(std::in_place);
  RecordReader reader(header, body);
  for (RecordView record;;) {
    const auto more = reader.next(record);
    if (!more) return std::nullopt;
    if (!*more) return records;
    records->emplace_back(record.timestamp, record.key.has_value());
  }
}

ScannedRecords scan_in_pieces(const BatchHeader& header, ByteView body, std::size_t step) {
  ScannedRecords records(std::in_place);
  RecordScanner scanner(
      header, [&](const auto& record) { records->emplace_back(record.timestamp, record.has_key); });
  std::size_t read = 0;
  for (std::size_t arrived = 0; arrived < body.size();) {
    arrived = std::min(body.size(), arrived + step);
    const auto taken = scanner.scan(body.subspan(read, arrived - read));
    if (!taken) return std::nullopt;
    read += *taken;
  }
  return scanner.finish(body.size() - read) ? records : std::nullopt;
}

}  // namespace

TEST_CASE("the record scanner agrees with the record reader, whichever byte is changed") {
  BatchBuilder builder;
  const std::string long_value(130, 'v');
  const std::vector<BatchBuilder::Header> headers{{"a", as_bytes("b")}, {"", std::nullopt}};
  builder.add(TimestampMs(1000), as_bytes("key"), as_bytes(long_value), headers);
  builder.add(TimestampMs(900'000'000'000), std::nullopt, std::nullopt);
  builder.add(TimestampMs(5), as_bytes(""), as_bytes("x"));
  const SharedBytes batch = builder.build();
  const BatchHeader header = read_batch_header(batch.view());
  const ByteView good = batch.view().subspan(kBatchHeaderBytes);
  REQUIRE(read_whole(header, good).value().size() == 3);
  const auto compare = [&](ByteView body) {
    for (const std::size_t step : {1, 7, 1000})
      REQUIRE(scan_in_pieces(header, body, step) == read_whole(header, body));
  };
  for (std::size_t at = 0; at < good.size(); ++at) {
    compare(good.first(at));
    for (const int value : {0, 1, 2, 3, 4, 0x7f, 0x80, 0xff}) {
      std::vector<std::uint8_t> body(good.begin(), good.end());
      body[at] = static_cast<std::uint8_t>(value);
      compare(body);
      body.push_back(0);
      compare(body);
    }
  }
}

TEST_CASE("a batch that expands far is checked in pieces, with every codec") {
  for (const auto codec :
       {Compression::kGzip, Compression::kSnappy, Compression::kLz4, Compression::kZstd}) {
    BatchBuilder builder({.compression = codec});
    const std::vector<std::uint8_t> zeros(1 << 20);
    builder.add(TimestampMs(7), as_bytes("key"), zeros);
    builder.add(TimestampMs(9), std::nullopt, zeros);
    const SharedBytes bytes = builder.build();
    ValidateOptions options{.every_record = true, .unpack_now_bytes_max = 1 << 20};
    const auto batch = validate_for_append(bytes, TimestampMs(10), options);
    REQUIRE(batch.value().has_unchecked_records);
    REQUIRE(validate_records_in_pieces(*batch, TimestampMs(10), options).value() == TimestampMs(9));
    options.compacted = true;
    REQUIRE(validate_records_in_pieces(*batch, TimestampMs(10), options).error().record_indexes ==
            std::vector{1});
    options.decompressed_bytes_max = 2 << 20;
    REQUIRE(validate_records_in_pieces(*batch, TimestampMs(10), options).error().error.code ==
            ErrorCode::kRecordListTooLarge);

    std::size_t largest_piece = 0;
    REQUIRE(decompress(codec, bytes.view().subspan(kBatchHeaderBytes), kDecompressedBytesMax,
                       [&](ByteView piece) -> Result<std::size_t> {
                         largest_piece = std::max(largest_piece, piece.size());
                         return piece.size();
                       }));
    REQUIRE(largest_piece <= 32 << 10);
  }
}

}  // namespace millrace::kafka
