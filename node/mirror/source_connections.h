#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/clock.h"
#include "broker/shard_events.h"
#include "node/loops/io_pool.h"
#include "node/loops/loop.h"
#include "storage/read_memory.h"

namespace millrace::node {

class AwsIdentities;
class SourceSocket;

/// The connections of one shard to the sources of mirrors: carries out its SourceRequests. Each new
/// connection reads the mirror's file again. Credentials stay in this part of the node, and never
/// reach a shard.
///
/// Owner: the ShardHost. Used on its loop.
class SourceConnections {
 public:
  /// All references outlive the object.
  struct Context {
    Loop& loop;
    const Clock& clock;
    IoPool& pool;  // reads files and hashes passwords
    storage::ReadMemory& memory;
    AwsIdentities& aws_identities;
    std::string directory;  // millrace.mirror.sources.dir
  };

  /// `deliver` is called on the loop, never from inside send() or close().
  SourceConnections(Context context, std::function<void(broker::SourceResponse)> deliver);
  ~SourceConnections();
  SourceConnections(const SourceConnections&) = delete;
  SourceConnections& operator=(const SourceConnections&) = delete;

  void send(broker::SourceRequest request);
  void close(broker::SourceConnectionId connection);

 private:
  const Context context_;
  const std::function<void(broker::SourceResponse)> deliver_;
  std::map<broker::SourceConnectionId, std::shared_ptr<SourceSocket>> sockets_;
  std::size_t bootstrap_count_ = 0;  // each connection begins with another bootstrap server
};

}  // namespace millrace::node
