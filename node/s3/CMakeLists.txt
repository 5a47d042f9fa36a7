# Beside the rest of node, so that its tests need no broker.
millrace_library(millrace_s3
  DEPS millrace_node_aws
  PRIVATE_DEPS millrace_security absl::strings fmt::fmt millrace::pugixml)
