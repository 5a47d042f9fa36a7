# Only the code that handles records or searches for a placement is worth the time of full optimisation.
set(busy_folders copy+output+placement+records+text)
millrace_library(millrace_cli EXCLUDE main.cc OWN_GROUPS ${busy_folders}
  DEPS millrace_base millrace_health millrace_kafka millrace_metadata_log millrace_oauth millrace_security
    nlohmann_json::nlohmann_json
  PRIVATE_DEPS CLI11::CLI11 millrace::rdkafka Boost::headers OpenSSL::SSL absl::time millrace::re2 millrace::yaml Threads::Threads
    millrace_aws millrace_inspect)
target_compile_options(millrace_cli PRIVATE $<$<CONFIG:RelWithDebInfo>:-Og>)
millrace_group_optimisation(millrace_cli -O2 ${busy_folders})

# main.cc is the process around the library.
add_executable(millrace main.cc)
target_link_libraries(millrace PRIVATE millrace_cli)

# Files of deploy/ that the command prints: cli/shipped_file.h.
set(shipped aws/custom_resources.py aws/node.yaml aws/prices.properties aws/stack.yaml aws/vpc-existing.yaml aws/vpc-new.yaml
            monitoring/dashboard.json monitoring/ec2-discovery.yml monitoring/prometheus.yml monitoring/rules.yml)
list(TRANSFORM shipped PREPEND ${CMAKE_SOURCE_DIR}/deploy/ OUTPUT_VARIABLE shipped_paths)
millrace_embed(millrace_cli cli/shipped_file.h millrace::cli::shipped_files NAMES ${shipped} PATHS ${shipped_paths})
