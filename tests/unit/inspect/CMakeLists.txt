add_executable(faulty_decoder faulty_decoder.cc)
target_link_libraries(faulty_decoder PRIVATE millrace_inspect)
millrace_unoptimised(faulty_decoder)

millrace_test(unit_inspect DEPS millrace_inspect millrace_security millrace::re2 LABELS unit core)
add_dependencies(unit_inspect faulty_decoder)
