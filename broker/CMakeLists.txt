millrace_library(millrace_broker
  DEPS millrace_base millrace_kafka millrace_kafka_records millrace_storage millrace_controller
    millrace_health millrace_security absl::flat_hash_map
  PRIVATE_DEPS millrace::re2)
