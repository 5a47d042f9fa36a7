#pragma once

#include <string>

#include "cli/problem.h"

namespace millrace::cli {

/// Creates a file that exists only in memory, until this process ends. It passes extracted
/// certificates and keys to client libraries without writing them to a disk. Returns a path that is
/// valid in this process. Problems: the system has no more descriptors.
Answer<std::string> make_memory_file(const std::string& content);

}  // namespace millrace::cli
