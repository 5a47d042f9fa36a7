add_library(millrace_peer_test_support STATIC random_frames.cc)
target_link_libraries(millrace_peer_test_support PUBLIC millrace_peer)
millrace_unoptimised(millrace_peer_test_support)

# Not labelled `threads`: Debian's gRPC is not built with ThreadSanitizer, which would report races
# between gRPC's own threads that it cannot see the order of. What is ours and shared between threads
# is atomic or behind a mutex. clang's analysis checks those mutexes, but not what LoopGate guards.
#
# What replicates over real streams is tested here too, for the same reason.
millrace_test(unit_peer DEPS millrace_peer millrace_peer_test_support millrace_metadata_log millrace_replication
  millrace_relay OpenSSL::SSL millrace::grpc absl::strings fmt::fmt LABELS unit timed)
target_sources(unit_peer PRIVATE certificates.cc replica_node.cc test_node.cc)
set_tests_properties(unit_peer PROPERTIES
  ENVIRONMENT "LSAN_OPTIONS=suppressions=${CMAKE_SOURCE_DIR}/tests/support/lsan.supp")
