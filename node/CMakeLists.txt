# What both the rest of node and its peers stand on.
file(GLOB base_sources CONFIGURE_DEPENDS
  ${CMAKE_CURRENT_SOURCE_DIR}/loops/*.cc ${CMAKE_CURRENT_SOURCE_DIR}/log/*.cc
  ${CMAKE_CURRENT_SOURCE_DIR}/net/*.cc ${CMAKE_CURRENT_SOURCE_DIR}/traffic/*.cc)
add_library(millrace_node_base STATIC ${base_sources})
target_include_directories(millrace_node_base PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(millrace_node_base PUBLIC millrace_base Threads::Threads
  PRIVATE fmt::fmt spdlog::spdlog Boost::boost)
millrace_unity(millrace_node_base)

# metadata_log joins controller and storage and is also linked by tests/sim, so it is its own library.
# The console compiles in groups of its own, so that a change there leaves the rest of the node alone.
millrace_library(millrace_node
  OWN_GROUPS console+console/api console/records
  EXCLUDE aws log loops main metadata_log net peer replication s3 tls traffic
  DEPS millrace_base millrace_broker millrace_controller millrace_health millrace_inspect millrace_metadata_log millrace_node_base
       millrace_oauth millrace_peer millrace_replication millrace_s3 millrace_kv millrace_storage millrace_tls Threads::Threads
  PRIVATE_DEPS absl::flat_hash_map absl::flat_hash_set absl::strings fmt::fmt spdlog::spdlog Boost::boost CLI11::CLI11
               prometheus-cpp::core nlohmann_json::nlohmann_json millrace_console_proto)
millrace_group_optimisation(millrace_node -O1 console+console/api)

# The files of the console: node/console/web_files.h.
file(GLOB web_names CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/console/web console/web/*)
list(TRANSFORM web_names PREPEND ${CMAKE_CURRENT_SOURCE_DIR}/console/web/ OUTPUT_VARIABLE web_paths)
millrace_embed(millrace_node node/console/web_files.h millrace::node::web_files
  NAMES ${web_names} chart.min.js PATHS ${web_paths} ${MILLRACE_CHART_JS})

add_executable(millraced main/main.cc)
target_link_libraries(millraced PRIVATE millrace_node fmt::fmt)

add_subdirectory(aws)
add_subdirectory(metadata_log)
add_subdirectory(peer)
add_subdirectory(replication)
add_subdirectory(s3)
add_subdirectory(tls)
