add_subdirectory(bench)
add_subdirectory(support)
add_subdirectory(tidy)
add_subdirectory(powercut)
add_subdirectory(unit)
add_subdirectory(scenario/raft)
add_subdirectory(sim)
add_subdirectory(fuzz)
add_subdirectory(integration)
add_subdirectory(aws)

# What `./dev check` runs. `all` is what CI runs; the programs with planted bugs and the explorer are soak_programs.
add_custom_target(check_programs
  DEPENDS unit_tests scenario_raft scenario_raft_planted sim_quorum sim_cluster powercut millraced millrace)
add_custom_target(soak_programs DEPENDS sim_quorum_planted sim_cluster_planted explore_quorum)
