#pragma once

#include <string>
#include <vector>

namespace millrace::cli {

/// The names have only letters, digits, - and _.
struct ScrapeOptions {
  std::string cluster{};
  std::vector<std::string> targets{};
  std::string stack{};  // if set, EC2 discovery takes the place of the targets
  std::string region{};
  bool is_lean = false;
};

/// Returns deploy/monitoring/prometheus.yml, adapted to the options.
std::string scrape_config(const ScrapeOptions& options);

}  // namespace millrace::cli
