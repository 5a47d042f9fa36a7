# What ./dev bench measures with.
add_executable(bench_load load.cc wire.cc batches.cc)
target_link_libraries(bench_load PRIVATE millrace_kafka millrace_kafka_records CLI11::CLI11 Threads::Threads)

add_executable(bench_conditions conditions_load.cc wire.cc)
target_link_libraries(bench_conditions PRIVATE millrace_kafka millrace_kafka_records CLI11::CLI11 Threads::Threads)
add_executable(bench_commit_round commit_round.cc many_logs.cc)
target_link_libraries(bench_commit_round PRIVATE millrace_storage CLI11::CLI11 Threads::Threads)

add_executable(bench_floor floor.cc wire.cc)
target_link_libraries(bench_floor PRIVATE millrace_base CLI11::CLI11 Threads::Threads)

add_executable(bench_rdkafka rdkafka.cc payload.cc)
target_include_directories(bench_rdkafka PRIVATE ${CMAKE_SOURCE_DIR})
target_link_libraries(bench_rdkafka PRIVATE millrace::rdkafka CLI11::CLI11 Threads::Threads)

add_executable(bench_fleet fleet_rdkafka.cc)
target_link_libraries(bench_fleet PRIVATE millrace::rdkafka Threads::Threads)

add_executable(bench_relay relay.cc)
target_link_libraries(bench_relay PRIVATE millrace_relay CLI11::CLI11)

add_executable(bench_volume volume.cc)
target_link_libraries(bench_volume PRIVATE millrace::fuse3 CLI11::CLI11 Threads::Threads)

add_executable(bench_micro micro.cc batches.cc many_logs.cc)
target_link_libraries(bench_micro PRIVATE millrace_storage millrace_kafka millrace_kafka_records
  millrace_node benchmark::benchmark Threads::Threads)

add_executable(bench_quorum quorum.cc)
target_link_libraries(bench_quorum PRIVATE millrace_controller CLI11::CLI11
  nlohmann_json::nlohmann_json)

# All that ./dev bench needs beside the node and its command.
set(benchmarks bench_load bench_commit_round bench_floor bench_rdkafka bench_relay bench_volume bench_micro bench_quorum
  bench_conditions bench_fleet sim_quorum)
add_custom_target(benchmarks DEPENDS ${benchmarks})

# Does every figure come out; how good it is, nobody judges here.
foreach(bench node quorum compare quotas conditions fleet micro)
  millrace_add_test(bench_${bench}_smoke TIMEOUT 1800 LABELS process soak bench PROGRAMS millraced millrace ${benchmarks}
    COMMAND ${MILLRACE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/run.py ${bench} --quick
    ENVIRONMENT MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
endforeach()
millrace_add_test(bench_micro TIMEOUT 60 LABELS soak bench PROGRAMS bench_micro
  COMMAND ${MILLRACE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/micro_test.py)
millrace_add_test(bench_compare TIMEOUT 600 LABELS process soak bench PROGRAMS millraced millrace bench_rdkafka bench_relay
  COMMAND ${MILLRACE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/compare_test.py -v
  ENVIRONMENT MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
