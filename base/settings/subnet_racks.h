#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/ip_address.h"
#include "base/result.h"

namespace millrace {

inline constexpr std::string_view kClientRacksSetting = "millrace.client.racks";
inline constexpr std::size_t kSubnetsMax = 256;

/// One entry of that setting.
struct SubnetRack {
  IpNetwork subnet;
  std::string rack;
};
using SubnetRacks = std::vector<SubnetRack>;

/// Parses entries of the form SUBNET=RACK. Errors: kInvalidConfig, also for subnets that overlap
/// and have different racks.
Result<SubnetRacks> parse_subnet_racks(const std::vector<std::string>& entries);

/// Returns the rack of the subnet that has the address, or an empty text.
std::string_view rack_of_address(const SubnetRacks& racks, std::string_view address);

}  // namespace millrace
