# Power cuts over the storage engine, by seed; see docs/testing.md.
add_executable(powercut main.cc replicas.cc world.cc)
target_link_libraries(powercut PRIVATE millrace_sim CLI11::CLI11 fmt::fmt)

# Always the same seeds; ./dev soak takes fresh ones.
add_test(NAME powercut COMMAND powercut --seeds 2000)
set_tests_properties(powercut PROPERTIES TIMEOUT 300 LABELS powercut)
add_test(NAME powercut_quick COMMAND powercut --seeds 200)
set_tests_properties(powercut_quick PROPERTIES TIMEOUT 120 LABELS quick)
add_test(NAME powercut_mutants COMMAND powercut --mutants)
set_tests_properties(powercut_mutants PROPERTIES TIMEOUT 300 LABELS powercut)

# The same simulated disk as a file system for real processes.
millrace_import(fuse3 fuse3/fuse.h fuse3)
add_executable(volatile_disk volatile_disk.cc)
target_link_libraries(volatile_disk PRIVATE millrace_sim millrace::fuse3 fmt::fmt Threads::Threads)
