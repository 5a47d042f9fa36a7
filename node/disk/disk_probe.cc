#include "node/disk/disk_probe.h"

#include <algorithm>
#include <array>
#include <utility>

namespace millrace::node {
namespace {

Status write_and_sync_one_byte(storage::FileSystem& files, const std::string& path) {
  ASSIGN_OR_RETURN(const auto file, files.open(path, storage::OpenMode::kReadWrite));
  const std::array<ByteView, 1> pieces{as_bytes("\n")};
  RETURN_IF_ERROR(file->write_at(0, pieces));
  return file->sync();
}

}  // namespace

std::chrono::microseconds DiskProbe::tick(std::uint64_t rounds) {
  const MonotonicTime now = clock_.now();
  if (running_ && running_->duration >= 0) {
    last_duration_ = std::max(Duration(running_->duration), Duration(1));
    next_probe_at_ = now + kInterval;
    running_.reset();
  }
  if (std::exchange(rounds_, rounds) != rounds) {
    last_duration_ = Duration(0);
    next_probe_at_ = now + kInterval;
  }
  if (!running_ && now >= next_probe_at_) start(now);
  const Duration running_for = running_ ? now - running_->began_at : Duration(0);
  return std::chrono::ceil<std::chrono::microseconds>(std::max(last_duration_, running_for));
}

void DiskProbe::start(MonotonicTime now) {
  running_ = std::make_shared<Running>(now);
  pool_.post([&clock = clock_, &files = files_, path = path_, running = running_] {
    // A disk that returns an error is not hung. The writer handles such errors.
    static_cast<void>(write_and_sync_one_byte(files, path));
    running->duration = (clock.now() - running->began_at).count();
  });
}

}  // namespace millrace::node
