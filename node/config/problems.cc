#include "node/config/problems.h"

#include <fmt/format.h>

namespace millrace::node {

Status Problems::status() const {
  if (problems_.empty()) return {};
  if (problems_.size() == 1) return fail(ErrorCode::kInvalidConfig, problems_.front());
  return fail(ErrorCode::kInvalidConfig,
              fmt::format("{} settings are invalid:\n  {}", problems_.size(),
                          fmt::join(problems_, "\n  ")));
}

}  // namespace millrace::node
