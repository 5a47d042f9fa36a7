# Every message as a table of functions, random content for each, and the golden bytes: shared with
# the fuzzer. specimen.schema adds what the notation has and no API of ours uses yet.
millrace_kafka_generate(kafka_arbitrary arbitrary "_arbitrary.cc")
set(specimen ${CMAKE_CURRENT_SOURCE_DIR}/specimen.schema)
millrace_kafka_generate(specimen_message api ".h;.cc" ${specimen})
millrace_kafka_generate(specimen_arbitrary arbitrary "_arbitrary.cc" ${specimen})
add_library(millrace_kafka_test_support STATIC
  arbitrary.cc golden.cc message_types.cc ${kafka_arbitrary} ${specimen_message} ${specimen_arbitrary})
target_link_libraries(millrace_kafka_test_support PUBLIC millrace_kafka PRIVATE millrace_source_path)
millrace_unity(millrace_kafka_test_support)
millrace_unoptimised(millrace_kafka_test_support)

millrace_test(unit_kafka_codec SECONDS 25 DEPS millrace_kafka_test_support LABELS unit core)
