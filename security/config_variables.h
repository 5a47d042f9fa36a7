#pragma once

#include <vector>

#include "base/settings/properties.h"

namespace millrace {

/// Replaces ${env:NAME}, ${file:PATH:KEY} and ${directory:PATH:FILE} in the values of a local file,
/// as Kafka's config providers do, and removes the lines that declare such providers. A value that
/// cannot be completed gets a `problem`. Results are not searched for variables again. Blocks.
///
/// Never call it for values from a request: they could read the node's secrets.
void expand_variables(std::vector<Property>& properties);

}  // namespace millrace
