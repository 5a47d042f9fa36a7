#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/result.h"

namespace millrace::node {

/// Collects the errors of a configuration, so that the operator sees all of them at once.
class Problems {
 public:
  void add(const std::string& problem) { problems_.push_back(problem); }

  /// Moves the value to `to` and returns true, or records the error and returns false.
  template <class T>
  bool take(Result<T> result, T& to) {
    if (!result) {
      add(result.error().message);
      return false;
    }
    to = std::move(*result);
    return true;
  }
  bool take(const Status& status) {
    if (!status) add(status.error().message);
    return status.has_value();
  }

  /// Errors: kInvalidConfig with the problem, or a line for each.
  [[nodiscard]] Status status() const;

 private:
  std::vector<std::string> problems_;
};

}  // namespace millrace::node
