# Beside the rest of node, so that its tests need no broker.
millrace_library(millrace_s3
  DEPS millrace_aws millrace_node_base
  PRIVATE_DEPS millrace_security absl::strings fmt::fmt millrace::pugixml)
