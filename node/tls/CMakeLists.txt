# Without gRPC, whose headers cost seconds in every file that includes them.
millrace_library(millrace_tls
  DEPS millrace_base millrace_node_base millrace_security OpenSSL::SSL
  PRIVATE_DEPS absl::strings fmt::fmt millrace::re2)
