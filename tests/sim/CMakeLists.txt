# The quorum in simulated worlds, and every schedule of a small one; see docs/testing.md.
# Of the node itself what needs no thread is the real thing.
set(sources
  broker_actor.cc isr_oracle.cc main.cc metadata_actor.cc metadata_clients.cc metadata_oracle.cc network.cc
  oracle.cc partition_leader.cc plan.cc quorum_clients.cc quorum_healing.cc quorum_metadata.cc quorum_node.cc quorum_trouble.cc quorum_world.cc stored_disk.cc
  ${CMAKE_SOURCE_DIR}/node/metadata/broker_session.cc
  ${CMAKE_SOURCE_DIR}/node/metadata/request_router.cc
  ${CMAKE_SOURCE_DIR}/node/quorum/commit_feed.cc)

add_executable(sim_quorum ${sources})
target_link_libraries(sim_quorum PRIVATE millrace_quorum_support millrace_metadata_log millrace_sim CLI11::CLI11)
millrace_unity(sim_quorum)
# Always the same seeds; ./dev soak takes fresh ones.
millrace_add_test(sim_quorum_long TIMEOUT 1200 LABELS soak exhaustive COMMAND sim_quorum --from 101 --seeds 400)
millrace_add_test(sim_quorum_failed_once TIMEOUT 1200 LABELS sim quick
  COMMAND sim_quorum --list ${CMAKE_CURRENT_SOURCE_DIR}/seeds.txt)

# The first hundred seeds have every kind of fault, and the check sees it when one is missing.
millrace_add_test(sim_quorum_kinds TIMEOUT 1200 LABELS sim quick COMMAND sim_quorum --from 1 --seeds 100 --every-kind)
millrace_add_test(sim_quorum_kind_missing TIMEOUT 1200 LABELS sim quick
  COMMAND sim_quorum --from 1 --seeds 1 --every-kind)
set_tests_properties(sim_quorum_kind_missing PROPERTIES WILL_FAIL TRUE)

add_executable(sim_quorum_planted EXCLUDE_FROM_ALL ${sources})
target_link_libraries(sim_quorum_planted PRIVATE millrace_planted_metadata millrace_sim CLI11::CLI11)
millrace_unity(sim_quorum_planted)
millrace_add_test(sim_quorum_mutants TIMEOUT 1800 LABELS soak mutants COMMAND sim_quorum_planted --mutants)

add_executable(explore_quorum EXCLUDE_FROM_ALL explore_main.cc oracle.cc small_world.cc)
target_link_libraries(explore_quorum PRIVATE millrace_quorum_support CLI11::CLI11)
millrace_add_test(explore_quorum TIMEOUT 1200 LABELS soak exhaustive COMMAND explore_quorum --depth 8)

add_executable(links_quorum links_main.cc)
target_link_libraries(links_quorum PRIVATE millrace_quorum_support)
millrace_add_test(links_quorum TIMEOUT 1200 LABELS sim COMMAND links_quorum)

set(history_sources history_main.cc
  ${CMAKE_SOURCE_DIR}/node/lease/lost_leaderships.cc
  ${CMAKE_SOURCE_DIR}/node/lease/peer_monitor.cc
  ${CMAKE_SOURCE_DIR}/node/quorum/automatic_formation.cc)
add_executable(sim_history ${history_sources})
target_link_libraries(sim_history PRIVATE millrace_quorum_support millrace_controller CLI11::CLI11)
millrace_unity(sim_history)
millrace_add_test(sim_history TIMEOUT 1200 LABELS sim COMMAND sim_history --seeds 200)
millrace_add_test(sim_history_long TIMEOUT 1200 LABELS soak exhaustive COMMAND sim_history --from 201)
add_executable(sim_history_planted EXCLUDE_FROM_ALL ${history_sources})
target_link_libraries(sim_history_planted PRIVATE millrace_planted_metadata CLI11::CLI11)
millrace_unity(sim_history_planted)
millrace_add_test(sim_history_mutants TIMEOUT 1200 LABELS soak mutants COMMAND sim_history_planted --mutants)

add_subdirectory(cluster)
