#pragma once

#include <cstddef>
#include <span>

namespace millrace::storage {

class Log;

/// If the logs together remember more than `count_max` producers, evicts those and a sixteenth
/// more, in the order of evicts_new_producer(). Producers with an open transaction stay. Returns
/// how many producers remain.
std::size_t evict_producers(std::span<Log* const> logs, std::size_t count_max);

}  // namespace millrace::storage
