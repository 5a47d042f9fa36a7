# Simulates whole clusters with replicated partitions; see docs/testing.md. The parts of node/ that need no thread are
# the production code.
file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
list(FILTER sources EXCLUDE REGEX "/planted_bugs\\.cc$")
list(APPEND sources
  ${CMAKE_SOURCE_DIR}/node/disk/hung_disk.cc
  ${CMAKE_SOURCE_DIR}/node/lease/lease_keeper.cc
  ${CMAKE_SOURCE_DIR}/node/lease/lost_leaderships.cc
  ${CMAKE_SOURCE_DIR}/node/lease/peer_monitor.cc
  ${CMAKE_SOURCE_DIR}/node/metadata/broker_session.cc
  ${CMAKE_SOURCE_DIR}/node/metadata/slow_disk.cc
  ${CMAKE_SOURCE_DIR}/node/partitions/assignment.cc
  ${CMAKE_SOURCE_DIR}/node/writer/sync_meter.cc)

add_executable(sim_cluster ${sources})
target_link_libraries(sim_cluster PRIVATE millrace_broker millrace_controller millrace_scripted_source millrace_sim CLI11::CLI11)
millrace_unity(sim_cluster)
millrace_add_test(sim_cluster TIMEOUT 1200 SECONDS 20 LABELS sim COMMAND sim_cluster --from 51 --seeds 100 --every-kind)
millrace_add_test(sim_cluster_long TIMEOUT 1200 LABELS soak exhaustive COMMAND sim_cluster --from 151 --seeds 850)
millrace_add_test(sim_cluster_quick TIMEOUT 1200 LABELS quick COMMAND sim_cluster --from 1 --seeds 50)
foreach(scenario mirror share conditions zones tier maintenance streams)
  millrace_add_test(sim_${scenario}_quick TIMEOUT 1200 LABELS quick COMMAND sim_cluster --${scenario} --from 1 --seeds 5)
endforeach()
millrace_add_test(sim_mirror TIMEOUT 1200 SECONDS 10 LABELS sim COMMAND sim_cluster --mirror --from 6 --seeds 25)
millrace_add_test(sim_mirror_long TIMEOUT 1200 LABELS soak exhaustive COMMAND sim_cluster --mirror --from 31 --seeds 750 --every-kind)
millrace_add_test(sim_share TIMEOUT 1200 SECONDS 10 LABELS sim COMMAND sim_cluster --share --from 6 --seeds 15)
millrace_add_test(sim_share_long TIMEOUT 1200 LABELS soak exhaustive COMMAND sim_cluster --share --from 21 --seeds 720 --every-kind)
millrace_add_test(sim_conditions TIMEOUT 1200 SECONDS 5 LABELS sim COMMAND sim_cluster --conditions --from 6 --seeds 15)
millrace_add_test(sim_conditions_long TIMEOUT 1200 LABELS soak exhaustive COMMAND sim_cluster --conditions --from 21 --seeds 730 --every-kind)
millrace_add_test(sim_zones TIMEOUT 1200 SECONDS 5 LABELS sim COMMAND sim_cluster --zones --from 6 --seeds 15)
millrace_add_test(sim_zones_long TIMEOUT 1200 LABELS soak exhaustive COMMAND sim_cluster --zones --from 21 --seeds 720)
millrace_add_test(sim_all TIMEOUT 1200 SECONDS 10 LABELS sim COMMAND sim_cluster --all --from 1 --seeds 8)
millrace_add_test(sim_all_long TIMEOUT 3600 LABELS soak exhaustive COMMAND sim_cluster --all --from 9 --seeds 507 --every-kind)
millrace_add_test(sim_compression TIMEOUT 1200 SECONDS 5 LABELS sim COMMAND sim_cluster --all --compression --from 1 --seeds 5)
millrace_add_test(sim_compression_long TIMEOUT 3600 LABELS soak exhaustive COMMAND sim_cluster --all --compression --from 6 --seeds 307)
millrace_add_test(sim_tier TIMEOUT 1200 SECONDS 5 LABELS sim COMMAND sim_cluster --tier --from 6 --seeds 15)
# Two crashes around local retention once stored a retried batch twice.
millrace_add_test(sim_tier_snapshots TIMEOUT 1200 SECONDS 2 LABELS sim COMMAND sim_cluster --tier --from 3234 --seeds 1)
millrace_add_test(sim_tier_all TIMEOUT 1200 SECONDS 15 LABELS sim COMMAND sim_cluster --tier --all --from 1 --seeds 8)
millrace_add_test(sim_tier_long TIMEOUT 3600 LABELS soak exhaustive COMMAND sim_cluster --tier --from 21 --seeds 1030)
millrace_add_test(sim_maintenance TIMEOUT 1200 SECONDS 5 LABELS sim COMMAND sim_cluster --maintenance --from 6 --seeds 15)
millrace_add_test(sim_maintenance_long TIMEOUT 3600 LABELS soak exhaustive COMMAND sim_cluster --maintenance --from 21 --seeds 720)
millrace_add_test(sim_streams TIMEOUT 1200 SECONDS 5 LABELS sim COMMAND sim_cluster --streams --from 6 --seeds 15)
millrace_add_test(sim_streams_long TIMEOUT 3600 LABELS soak exhaustive COMMAND sim_cluster --streams --from 21 --seeds 1020)
millrace_add_test(sim_cluster_failed_once TIMEOUT 1200 LABELS sim quick
  COMMAND sim_cluster --list ${CMAKE_CURRENT_SOURCE_DIR}/seeds.txt)

# The same with the bugs of broker/planted.h, controller/planted.h and storage/planted.h. Objects, so that the linker
# takes nothing from the storage library that the simulator's helpers bring along.
file(GLOB_RECURSE planted CONFIGURE_DEPENDS
  ${CMAKE_SOURCE_DIR}/broker/*.cc ${CMAKE_SOURCE_DIR}/controller/*.cc ${CMAKE_SOURCE_DIR}/storage/*.cc
  ${CMAKE_SOURCE_DIR}/health/node_health_codec.cc)
list(FILTER planted EXCLUDE REGEX "^${CMAKE_SOURCE_DIR}/storage/kv/")
add_library(millrace_planted_brokers OBJECT EXCLUDE_FROM_ALL ${planted} planted/planted_bugs.cc)
target_compile_definitions(millrace_planted_brokers PUBLIC MILLRACE_PLANTED_BUGS)
target_link_libraries(millrace_planted_brokers
  PUBLIC millrace_storage millrace_kafka millrace_security millrace_metadata_proto absl::flat_hash_map absl::inlined_vector
    millrace_console_proto millrace::re2)
millrace_unity(millrace_planted_brokers)
add_executable(sim_cluster_planted EXCLUDE_FROM_ALL ${sources})
target_link_libraries(sim_cluster_planted PRIVATE millrace_planted_brokers millrace_scripted_source millrace_sim CLI11::CLI11)
millrace_unity(sim_cluster_planted)
millrace_add_test(sim_cluster_mutants TIMEOUT 3600 LABELS soak mutants COMMAND sim_cluster_planted --mutants)
millrace_add_test(sim_mirror_mutants TIMEOUT 3600 LABELS soak mutants COMMAND sim_cluster_planted --mirror --mutants)
millrace_add_test(sim_share_mutants TIMEOUT 3600 LABELS soak mutants COMMAND sim_cluster_planted --share --mutants)
millrace_add_test(sim_conditions_mutants TIMEOUT 3600 LABELS soak mutants COMMAND sim_cluster_planted --conditions --mutants)
millrace_add_test(sim_zones_mutants TIMEOUT 3600 LABELS soak mutants COMMAND sim_cluster_planted --zones --mutants)
millrace_add_test(sim_tier_mutants TIMEOUT 3600 LABELS soak mutants COMMAND sim_cluster_planted --tier --mutants)
millrace_add_test(sim_maintenance_mutants TIMEOUT 3600 LABELS soak mutants COMMAND sim_cluster_planted --maintenance --mutants)
millrace_add_test(sim_streams_mutants TIMEOUT 3600 LABELS soak mutants COMMAND sim_cluster_planted --streams --mutants)
