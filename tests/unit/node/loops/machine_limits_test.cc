#include "node/loops/machine_limits.h"

#include <filesystem>
#include <fstream>
#include <map>

#include "tests/support/catch.h"
#include "tests/unit/node/temporary_directory.h"

namespace millrace::node {
namespace {

MachineLimits limits_with(const std::map<std::string, std::string>& files) {
  const TemporaryDirectory root;
  for (const auto& [name, text] : files) {
    const std::filesystem::path path = root.path() + name;
    std::filesystem::create_directories(path.parent_path());
    std::ofstream(path) << text << '\n';
  }
  return lower_to_cgroups({.cores = 64, .memory_bytes = 9'000}, root.path());
}

TEST_CASE("machine limits: the lowest limit of a v2 cgroup and its ancestors applies") {
  REQUIRE(
      limits_with({{"/proc/self/cgroup", "0::/pod/node"},
                   {"/proc/self/mountinfo", "30 23 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw"},
                   {"/cg/pod/node/memory.max", "max"},
                   {"/cg/pod/memory.max", "5000"},
                   {"/cg/pod/node/cpu.max", "250000 100000"},
                   {"/cg/pod/cpu.max", "max 100000"}}) == MachineLimits{3, 5'000});
}

TEST_CASE("machine limits: a container has its v1 cgroup at the mount point") {
  const bool is_limited = GENERATE(true, false);
  REQUIRE(limits_with(
              {{"/proc/self/cgroup", "5:cpuset:/other\n4:cpu,cpuacct:/box/1\n3:memory:/box/1"},
               {"/proc/self/mountinfo",
                "1 2 0:3 /box/1 /cg/cpu ro - cgroup cgroup rw,cpu,cpuacct\n2 2 0:4 /box/1 "
                "/cg/memory ro - cgroup cgroup rw,memory"},
               {"/cg/memory/memory.limit_in_bytes", is_limited ? "4096" : "9223372036854771712"},
               {"/cg/cpu/cpu.cfs_quota_us", is_limited ? "50000" : "-1"},
               {"/cg/cpu/cpu.cfs_period_us", "100000"}}) ==
          (is_limited ? MachineLimits{1, 4'096} : MachineLimits{64, 9'000}));
}

TEST_CASE("machine limits: without cgroups the machine's apply") {
  REQUIRE(limits_with({}) == MachineLimits{64, 9'000});
}

}  // namespace

}  // namespace millrace::node
