#include "node/replication/compression_bypass.h"

namespace millrace::node {

bool CompressionBypass::on_frame(std::size_t bytes, bool has_backlog, MonotonicTime now) {
  if (!has_backlog || now - backlog_since_.value_or(now) > kMeasurementAgeMax) *this = {};
  if (!has_backlog) return true;
  if (!backlog_since_) backlog_since_ = began_at_ = now;
  // With a backlog, each frame begins as soon as the previous one is written.
  (was_compressed_ ? compressed_ : plain_).seconds +=
      std::chrono::duration<double>(now - began_at_).count();
  const bool is_faster = compressed_.bytes * plain_.seconds > plain_.bytes * compressed_.seconds;
  began_at_ = now;
  was_compressed_ = is_faster || now - *backlog_since_ < kBacklogTime;
  (was_compressed_ ? compressed_ : plain_).bytes += static_cast<double>(bytes);
  return was_compressed_;
}

}  // namespace millrace::node
