# Filters and decodes records, for `millrace consume` and for the console.
millrace_library(millrace_inspect
  DEPS millrace_base millrace_kafka_records millrace_web nlohmann_json::nlohmann_json
  PRIVATE_DEPS absl::strings absl::time millrace::avro millrace::re2 millrace_security protobuf::libprotobuf)
