# gRPC stays in this library: its headers cost seconds in every file that includes them.
millrace_library(millrace_peer
  DEPS millrace_base millrace_node_base millrace_raft millrace_tls
  PRIVATE_DEPS millrace_peer_proto fmt::fmt Boost::boost OpenSSL::SSL millrace::grpc)
