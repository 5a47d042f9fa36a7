# The golden batches, hand-made batches and the naive twin: shared with the fuzzer.
add_library(millrace_records_test_support STATIC golden.cc naive.cc samples.cc)
target_link_libraries(millrace_records_test_support PUBLIC millrace_kafka_records PRIVATE millrace_source_path)
millrace_unity(millrace_records_test_support)

millrace_test(unit_records DEPS millrace_records_test_support LABELS unit core)
