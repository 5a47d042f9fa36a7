millrace_library(millrace_storage
  DEPS millrace_base millrace_kafka_records millrace_tier_proto absl::btree
  EXCLUDE kv)
add_subdirectory(kv)
