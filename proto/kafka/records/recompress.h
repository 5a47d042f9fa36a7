#pragma once

#include <optional>
#include <vector>

#include "proto/kafka/records/validate.h"
#include "proto/kafka/records/zstd_compressor.h"

namespace millrace::kafka {

/// A topic's compression.type, with its level as compress() takes it.
struct TargetCodec {
  Compression codec = Compression::kNone;
  int level = kDefaultLevel;

  /// Whether it compresses several hundred MB a second.
  [[nodiscard]] bool is_fast() const;
};

/// Returns the batch with the same records and header fields in the target's codec; the result has
/// been decompressed again and compared. Returns nothing if the batch has to stay as it is: its
/// records exceed `options.decompressed_bytes_max`, or it is uncompressed and would grow beyond
/// `options.max_batch_bytes`.
///
/// Requires: `records` is the batch_body() of a validated batch. Errors: kMessageTooLarge if a
/// compressed batch grows beyond that limit.
Result<std::optional<std::vector<std::uint8_t>>> recompress(BatchHeader header,
                                                            const Result<ByteView>& records,
                                                            TargetCodec target,
                                                            const ValidateOptions& options,
                                                            ZstdCompressor& zstd);

}  // namespace millrace::kafka
