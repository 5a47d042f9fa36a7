millrace_test(unit_tls DEPS millrace_tls OpenSSL::SSL absl::strings fmt::fmt LABELS unit)
target_sources(unit_tls PRIVATE ../peer/certificates.cc)
target_link_libraries(unit_tls PRIVATE millrace_peer)
target_compile_definitions(unit_tls PRIVATE MILLRACE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
