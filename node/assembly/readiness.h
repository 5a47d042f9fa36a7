#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "node/loops/mutex.h"

namespace millrace::node {

/// Why the node is not ready, by subject. It is ready when nothing is left; what else is wrong with
/// it are warnings.
///
/// Any thread.
class Readiness {
 public:
  /// Sets or replaces the reason of a subject, e.g. "partitions": "12 of 40 recovered".
  void set_waiting(const std::string& subject, std::string reason);
  void set_done(const std::string& subject);
  /// Asked each time that somebody looks; it answers nothing while all is well. Returns when nobody
  /// asks it any more.
  using Warning = std::function<std::optional<std::string>()>;
  void set_warning(const std::string& subject, Warning warning);

  [[nodiscard]] bool is_ready() const;
  /// {"ready":false,"reasons":[{"subject":"partitions","reason":"12 of 40 recovered"}],
  ///  "warnings":[]}, without the line end. `rollout` is a further reason, unless it is empty.
  [[nodiscard]] std::string to_json(const std::string& rollout = "") const;

 private:
  using Subjects = std::map<std::string, std::string>;

  mutable Mutex mutex_;  // guards both
  Subjects reasons_ ABSL_GUARDED_BY(mutex_);
  std::map<std::string, Warning> warnings_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace millrace::node
