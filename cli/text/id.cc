#include "cli/text/id.h"

namespace millrace::cli {

Answer<ClusterId> parse_cluster_id(const std::string& text) {
  auto id = ClusterId::parse(text);
  if (id) return std::move(*id);
  return problem(usage_problem("--cluster-id", "--cluster-id is not valid: " + id.error().message,
                               "millrace storage random-uuid makes one"));
}

}  // namespace millrace::cli
