#pragma once

#include <string>

#include "cli/problem.h"

namespace millrace::cli {

/// A file that lies in memory alone and goes with this process: certificates and keys that were
/// taken out of something else reach every client library in this way, and no disk. The result is
/// its path, for this process. Problems: the system has no more descriptors.
Answer<std::string> make_memory_file(const std::string& content);

}  // namespace millrace::cli
