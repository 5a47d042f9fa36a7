millrace_library(millrace_cli
  DEPS millrace_base millrace_kafka millrace_metadata_log nlohmann_json::nlohmann_json
  PRIVATE_DEPS CLI11::CLI11 millrace::rdkafka Boost::headers OpenSSL::SSL absl::time Threads::Threads)

# main.cc is the process around the library.
get_target_property(cli_sources millrace_cli SOURCES)
list(FILTER cli_sources EXCLUDE REGEX "/main\\.cc$")
set_target_properties(millrace_cli PROPERTIES SOURCES "${cli_sources}")
add_executable(millrace main.cc)
target_link_libraries(millrace PRIVATE millrace_cli)
