#pragma once

#include <map>
#include <set>
#include <string>

#include "node/loops/mutex.h"
#include "node/peer/host_lookup.h"

namespace millrace::node {

/// A fake resolver for the host names of a test. Thread-safe.
class TestNames {
 public:
  TestNames() = default;
  /// Releases the threads that still wait for a lookup.
  ~TestNames() { answer_again(); }
  TestNames(const TestNames&) = delete;
  TestNames& operator=(const TestNames&) = delete;

  /// Returns a function for HostLookup, which may outlive this object.
  [[nodiscard]] HostLookup::Function function() const {
    return [state = state_](const std::string& host) { return state->look_up(host); };
  }

  void set(const std::string& host, HostAddresses addresses) {
    const MutexLock lock(state_->mutex);
    state_->known[host] = std::move(addresses);
  }
  /// Lookups of `host` block until answer_again().
  void stop_answering(const std::string& host) {
    const MutexLock lock(state_->mutex);
    state_->silent.insert(host);
  }
  void answer_again() {
    const MutexLock lock(state_->mutex);
    state_->silent.clear();
    state_->changed.notify_all();
  }
  [[nodiscard]] int times_asked(const std::string& host) const {
    const MutexLock lock(state_->mutex);
    return state_->asked[host];
  }

 private:
  struct State {
    Mutex mutex;
    CondVar changed;
    std::map<std::string, HostAddresses> known ABSL_GUARDED_BY(mutex);
    std::set<std::string> silent ABSL_GUARDED_BY(mutex);
    std::map<std::string, int> asked ABSL_GUARDED_BY(mutex);

    Result<HostAddresses> look_up(const std::string& host) {
      const MutexLock lock(mutex);
      ++asked[host];
      while (silent.contains(host)) changed.wait(mutex);
      const auto found = known.find(host);
      if (found == known.end()) return fail(ErrorCode::kNotFound, "no such name");
      return found->second;
    }
  };

  const std::shared_ptr<State> state_ = std::make_shared<State>();
};

}  // namespace millrace::node
