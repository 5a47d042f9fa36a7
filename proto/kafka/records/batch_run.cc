#include "proto/kafka/records/batch_run.h"

namespace millrace::kafka {

namespace {

/// Whether the run begins with all bytes that the length there asks for. A length that cannot be is
/// left to parse_batch_header.
bool begins_whole(ByteView run) {
  if (run.size() < kBatchHeaderBytes) return false;
  const BatchHeader header = read_batch_header(run);
  return header.batch_length < 0 || header.total_bytes() <= run.size();
}

}  // namespace

Result<std::optional<BatchView>> BatchRun::next() {
  if (!begins_whole(rest_)) return std::nullopt;
  ASSIGN_OR_RETURN(const BatchHeader header, parse_batch_header(rest_));
  const BatchView batch{header, rest_.first(header.total_bytes())};
  rest_ = rest_.subspan(header.total_bytes());
  return batch;
}

}  // namespace millrace::kafka
