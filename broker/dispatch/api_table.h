#pragma once

#include <cstdint>
#include <span>
#include <string>

#include "broker/requests/api_entry.h"

namespace millrace::broker {

/// All APIs that a node serves, in the order of their keys.
std::span<const ApiEntry> api_table();
/// Returns the entry for an API key, or null if the node does not serve the API.
const ApiEntry* find_api(std::int16_t key);

/// Returns the text for the column "allowed by" of the compatibility page.
std::string_view name_of(AuthorizedBy kind);
/// Renders the list of APIs in docs/reference/compatibility.md.
std::string compatibility_page();

}  // namespace millrace::broker
