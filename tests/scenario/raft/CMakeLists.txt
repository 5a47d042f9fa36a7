add_executable(scenario_raft main.cc story.cc)
target_link_libraries(scenario_raft PRIVATE millrace_quorum_support)
millrace_unity(scenario_raft)
millrace_unoptimised(scenario_raft)
millrace_add_test(scenario_raft TIMEOUT 1200 LABELS scenario
  COMMAND scenario_raft ${CMAKE_CURRENT_SOURCE_DIR}/stories)

# Each story goes another way without the guard that it tells about.
add_executable(scenario_raft_planted main.cc story.cc)
target_link_libraries(scenario_raft_planted PRIVATE millrace_planted_quorum_support)
millrace_unity(scenario_raft_planted)
millrace_unoptimised(scenario_raft_planted)
millrace_add_test(scenario_raft_guards TIMEOUT 1200 LABELS scenario
  COMMAND scenario_raft_planted ${CMAKE_CURRENT_SOURCE_DIR}/stories --guards)
