#pragma once

#include <map>
#include <optional>
#include <string>

#include "cli/problem.h"

namespace millrace::cli {

/// What an instance type costs, and what it sustains: its baselines, not its bursts.
struct InstanceType {
  double dollars_per_hour = 0;
  double memory_gib = 0;
  double ebs_mb_per_second = 0;
  double network_gbit_per_second = 0;
  std::optional<double> ebs_iops;  // without it, only the volume limits operations
  std::optional<double> vcpus;     // without it, processor time is no limit
};

struct S3Prices {
  double gib_month = 0;
  double thousand_puts = 0;
  double thousand_gets = 0;
};

/// deploy/aws/prices.properties describes each field.
struct Prices {
  std::string date;
  std::string region;
  double gp3_gib_month = 0;
  double gp3_mibps_month = 0;
  double gp3_iops_month = 0;
  double cross_az_gb = 0;
  std::optional<S3Prices> s3;
  std::map<std::string, InstanceType> instances;  // at least one
};

/// Debian's name for the processor of an instance type: "arm64" for Graviton, such as m7g.large,
/// else "amd64".
std::string processor_of(const std::string& instance_type);

/// Problems name `source` and the line.
Answer<Prices> parse_prices(std::string_view text, const std::string& source);
/// Reads the prices from the file; without a path, returns the built-in prices.
Answer<Prices> load_prices(const std::optional<std::string>& path);

}  // namespace millrace::cli
