# Also for the fuzzers, hence without Catch2.
add_library(millrace_controller_test_support STATIC random_records.cc random_requests.cc)
target_link_libraries(millrace_controller_test_support PUBLIC millrace_controller)
millrace_unoptimised(millrace_controller_test_support)

millrace_test(unit_controller SECONDS 45 DEPS millrace_controller_test_support LABELS unit core)
target_sources(unit_controller PRIVATE twin.cc metadata/acl_reference.cc)

millrace_add_test(acl_soak TIMEOUT 1200 LABELS soak exhaustive COMMAND unit_controller "[acl_soak]")
