#pragma once

#include <cstddef>
#include <iosfwd>
#include <string>
#include <vector>

#include "cli/problem.h"

namespace millrace::cli {

/// The most bytes of all files together.
inline constexpr std::size_t kSpecBytesMax = std::size_t{8} << 20;
/// The most files and folders.
inline constexpr std::size_t kSpecPathsMax = 20'000;

struct SpecFile {
  std::string name;
  std::string bytes;
};

/// Reads files, `input` for "-", and the *.yaml and *.yml files below folders, except hidden ones.
/// A file that has several names is read once. Problems: a path cannot be read, a folder has no
/// such file, or a limit is exceeded.
Answer<std::vector<SpecFile>> read_spec_files(const std::vector<std::string>& paths,
                                              std::istream& input);

}  // namespace millrace::cli
