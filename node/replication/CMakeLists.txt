# Beside the rest of node because the fuzzer and the tests of the frames need no more than this.
millrace_library(millrace_replication
  DEPS millrace_base millrace_broker millrace_node_base millrace_peer
  PRIVATE_DEPS millrace_replication_proto absl::flat_hash_map fmt::fmt Boost::boost millrace::zstd)
