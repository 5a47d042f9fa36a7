# Power cuts over the storage engine, by seed; see docs/testing.md.
add_executable(powercut main.cc replicas.cc world.cc)
target_link_libraries(powercut PRIVATE millrace_sim CLI11::CLI11 fmt::fmt)
millrace_unity(powercut)

# Always the same seeds; ./dev soak takes fresh ones.
millrace_add_test(powercut TIMEOUT 1200 LABELS powercut COMMAND powercut --first-seed 201 --seeds 800)
millrace_add_test(powercut_long TIMEOUT 1200 LABELS soak exhaustive COMMAND powercut --first-seed 1001 --seeds 1000)
millrace_add_test(powercut_quick TIMEOUT 1200 LABELS quick COMMAND powercut --seeds 200)
millrace_add_test(powercut_mutants TIMEOUT 1200 LABELS powercut COMMAND powercut --mutants)

# The same simulated disk as a file system for real processes.
add_executable(volatile_disk volatile_disk.cc)
target_link_libraries(volatile_disk PRIVATE millrace_sim millrace::fuse3 fmt::fmt Threads::Threads)
