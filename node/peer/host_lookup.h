#pragma once

#include <absl/functional/any_invocable.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/result.h"
#include "node/peer/loop_gate.h"

namespace millrace::node {

/// The numeric addresses of a host, in the order in which they are to be tried.
using HostAddresses = std::vector<std::string>;

/// Resolves a host with the system's resolver: /etc/hosts first, then the name servers. Blocks, for
/// many seconds if the name servers do not respond. Errors: kNotFound (there is no such name),
/// kTimedOut (no name server responds), kIo.
Result<HostAddresses> look_up_host(const std::string& host);

/// Looks up the host names of other nodes. gRPC's own resolver is not used: it waits for the name
/// servers even where /etc/hosts has the name, and a channel asks it again after 30 s at the
/// earliest.
///
/// Owner: PeerContext, whose gate is closed first. Used on the loop, except for close(). Each host
/// gets a thread, so that a stuck lookup delays neither other lookups nor the exit of the process.
class HostLookup {
 public:
  using Function = std::function<Result<HostAddresses>(const std::string& host)>;
  using Done = absl::AnyInvocable<void(const Result<HostAddresses>&)>;

  explicit HostLookup(std::shared_ptr<LoopGate> gate, Function look_up = &look_up_host);
  ~HostLookup() { close(); }
  HostLookup(const HostLookup&) = delete;
  HostLookup& operator=(const HostLookup&) = delete;

  /// `done` runs on the loop, later, unless close() comes first. A host that is being looked up
  /// already is not asked for twice. Errors: those of the function, and kLimitReached
  /// (kHostLookupsMax).
  void start(const std::string& host, Done done);
  /// Idempotent, any thread: no `done` runs from now on. Waits for no thread.
  void close();

 private:
  struct Return;

  Status begin(const std::string& host);
  void finish(const std::string& host, const Result<HostAddresses>& found);

  const std::shared_ptr<LoopGate> gate_;
  const Function look_up_;
  const std::shared_ptr<Return> return_;
  std::map<std::string, std::vector<Done>> waiting_;
};

}  // namespace millrace::node
