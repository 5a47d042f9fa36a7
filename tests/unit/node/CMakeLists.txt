millrace_test(unit_node EXCLUDE peer tls DEPS millrace_node OpenSSL::SSL LABELS unit threads)
target_sources(unit_node PRIVATE peer/certificates.cc)
target_compile_definitions(unit_node PRIVATE MILLRACE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
