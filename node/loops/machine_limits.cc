#include "node/loops/machine_limits.h"

#include <sched.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <optional>
#include <sstream>
#include <thread>
#include <vector>

namespace millrace::node {
namespace {

/// Returns the positive numbers with which the file begins. "max" and -1 mean no limit.
std::vector<std::uint64_t> numbers_in_file(const std::string& path) {
  std::ifstream file(path);
  std::vector<std::uint64_t> numbers;
  for (std::int64_t number = 0; file >> number && number > 0;)
    numbers.push_back(static_cast<std::uint64_t>(number));
  return numbers;
}

bool lists_controller(const std::string& list, const std::string& controller) {
  return ("," + list + ",").find("," + controller + ",") != std::string::npos;
}

/// The empty controller stands for cgroup v2.
std::optional<std::string> own_cgroup(const std::string& root, const std::string& controller) {
  std::ifstream file(root + "/proc/self/cgroup");
  for (std::string id, list, path;
       std::getline(file, id, ':') && std::getline(file, list, ':') && std::getline(file, path);) {
    if (lists_controller(list, controller)) return path;
  }
  return std::nullopt;
}

/// Returns the directories of the process's cgroup and of those ancestors that are mounted.
std::vector<std::string> cgroup_directories(const std::string& root,
                                            const std::string& controller) {
  constexpr std::size_t kMountFieldsMin = 10;
  std::vector<std::string> directories;
  const auto own = own_cgroup(root, controller);
  std::ifstream mounts(root + "/proc/self/mountinfo");
  for (std::string line; own && std::getline(mounts, line);) {
    std::istringstream words(line);
    const std::vector<std::string> fields(std::istream_iterator<std::string>(words), {});
    if (fields.size() < kMountFieldsMin) continue;
    const std::string& type = fields[fields.size() - 3];
    if (controller.empty() ? type != "cgroup2"
                           : type != "cgroup" || !lists_controller(fields.back(), controller))
      continue;
    // A container may have only its own subtree mounted.
    const std::string subtree = fields[3] == "/" ? "" : fields[3];
    if (!(*own + "/").starts_with(subtree + "/")) continue;
    const std::string mount_point = root + fields[4];
    for (std::string below = own->substr(subtree.size()); !below.empty();
         below.resize(below.rfind('/')))
      directories.push_back(mount_point + below);
    directories.push_back(mount_point);
  }
  return directories;
}

}  // namespace

MachineLimits lower_to_cgroups(MachineLimits limits, const std::string& root) {
  for (const char* controller : {"", "memory", "cpu"}) {
    for (const std::string& directory : cgroup_directories(root, controller)) {
      for (const char* name : {"/memory.max", "/memory.high", "/memory.limit_in_bytes"}) {
        for (const std::uint64_t bytes : numbers_in_file(directory + name))
          limits.memory_bytes = std::min(limits.memory_bytes, bytes);
      }
      std::vector<std::uint64_t> quota_and_period;
      for (const char* name : {"/cpu.max", "/cpu.cfs_quota_us", "/cpu.cfs_period_us"})
        std::ranges::copy(numbers_in_file(directory + name), std::back_inserter(quota_and_period));
      if (quota_and_period.size() == 2)
        limits.cores = std::min(limits.cores, (quota_and_period[0] - 1) / quota_and_period[1] + 1);
    }
  }
  return limits;
}

MachineLimits read_machine_limits() {
  MachineLimits limits{.cores = std::max(1U, std::thread::hardware_concurrency())};
  if (cpu_set_t cpus; sched_getaffinity(0, sizeof(cpus), &cpus) == 0)
    limits.cores = static_cast<std::size_t>(CPU_COUNT(&cpus));
  if (const long pages = sysconf(_SC_PHYS_PAGES); pages > 0)
    limits.memory_bytes = static_cast<std::uint64_t>(pages * sysconf(_SC_PAGESIZE));
  return lower_to_cgroups(limits);
}

}  // namespace millrace::node
