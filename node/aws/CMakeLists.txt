millrace_library(millrace_node_aws DEPS millrace_aws millrace_node_base PRIVATE_DEPS fmt::fmt)
