// The device of ./dev bench compare --profile aws: `bench_volume IMAGE MOUNT_POINT BYTES
// OPERATIONS` serves IMAGE as the FUSE file MOUNT_POINT/device, for a loop device to stand on.
// Reads and writes share one queue and the limits of BYTES and OPERATIONS a second, as on an EBS
// volume; the kernel's throttles limit the two directions separately. Prints "ready" when it is
// mounted, and runs until it is killed.
#define FUSE_USE_VERSION 312
#include <fcntl.h>
#include <fuse3/fuse.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cmath>
#include <cstdio>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>

namespace millrace::bench {
namespace {

using Clock = std::chrono::steady_clock;

/// EBS counts a larger request as several operations.
constexpr double kOperationBytesMax = 256 << 10;
/// An idle volume saves up its limits for this long. AWS does not publish the real value.
constexpr auto kBurstTime = std::chrono::milliseconds(50);
constexpr unsigned kQueueDepth = 64;

/// Admits units of work at a fixed rate, in the order of their arrival. Any thread.
class TokenBucket {
 public:
  explicit TokenBucket(double units_per_second) : units_per_second_(units_per_second) {}

  /// Returns when the units may be used.
  Clock::time_point reserve(double units) {
    const std::chrono::duration<double> cost(units / units_per_second_);
    const std::lock_guard lock(mutex_);
    free_at_ = std::max(free_at_, Clock::now() - kBurstTime) +
               std::chrono::duration_cast<Clock::duration>(cost);
    return free_at_;
  }

 private:
  const double units_per_second_;
  std::mutex mutex_;
  Clock::time_point free_at_;
};

struct Volume {
  int image;
  off_t size;
  TokenBucket bytes;
  TokenBucket operations;

  void wait_for_limits(std::size_t request_bytes) {
    const auto count = static_cast<double>(request_bytes);
    std::this_thread::sleep_until(
        std::max(bytes.reserve(count), operations.reserve(std::ceil(count / kOperationBytesMax))));
  }
};

Volume& volume() {
  return *static_cast<Volume*>(fuse_get_context()->private_data);
}

int get_attributes(const char* path, struct stat* attributes, fuse_file_info* /*file*/) {
  const std::string_view name = path;
  if (name != "/" && name != "/device") return -ENOENT;
  attributes->st_mode = name == "/" ? S_IFDIR | 0700 : S_IFREG | 0600;
  attributes->st_nlink = 1;
  attributes->st_size = volume().size;
  return 0;
}

int read_image(const char* /*path*/, char* into, std::size_t count, off_t position,
               fuse_file_info* /*file*/) {
  volume().wait_for_limits(count);
  const ssize_t got = pread(volume().image, into, count, position);
  return got < 0 ? -errno : static_cast<int>(got);
}

int write_image(const char* /*path*/, const char* from, std::size_t count, off_t position,
                fuse_file_info* /*file*/) {
  volume().wait_for_limits(count);
  const ssize_t wrote = pwrite(volume().image, from, count, position);
  return wrote < 0 ? -errno : static_cast<int>(wrote);
}

/// There is no fsync: an EBS volume has no write cache to flush.
int serve(Volume& served, const std::string& mount_point) {
  fuse_operations calls{};
  calls.init = [](fuse_conn_info* connection, fuse_config* /*config*/) {
    connection->max_background = connection->congestion_threshold = kQueueDepth;
    return fuse_get_context()->private_data;
  };
  calls.getattr = &get_attributes;
  calls.read = &read_image;
  calls.write = &write_image;
  fuse_args arguments = FUSE_ARGS_INIT(0, nullptr);
  fuse_opt_add_arg(&arguments, "bench_volume");
  fuse* const mounted = fuse_new(&arguments, &calls, sizeof calls, &served);
  if (mounted == nullptr || fuse_mount(mounted, mount_point.c_str()) != 0) return 1;
  std::puts("ready");
  std::fflush(stdout);
  fuse_loop_config* const loop = fuse_loop_cfg_create();
  fuse_loop_cfg_set_max_threads(loop, kQueueDepth);
  return fuse_loop_mt(mounted, loop) == 0 ? 0 : 1;
}

int run(int argc, char** argv) {
  CLI::App app("Serves a file with the limits of a cloud volume");
  std::string image_path;
  std::string mount_point;
  double bytes_per_second = 0;
  double operations_per_second = 0;
  app.add_option("image", image_path)->required();
  app.add_option("mount_point", mount_point)->required();
  app.add_option("bytes", bytes_per_second)->required()->check(CLI::PositiveNumber);
  app.add_option("operations", operations_per_second)->required()->check(CLI::PositiveNumber);
  CLI11_PARSE(app, argc, argv);
  const int image = open(image_path.c_str(), O_RDWR);
  if (image < 0) {
    std::perror(image_path.c_str());
    return 1;
  }
  Volume served{image, lseek(image, 0, SEEK_END), TokenBucket(bytes_per_second),
                TokenBucket(operations_per_second)};
  return serve(served, mount_point);
}

}  // namespace
}  // namespace millrace::bench

int main(int argc, char** argv) {
  return millrace::bench::run(argc, argv);
}
