millrace_test(unit_tls DEPS millrace_tls OpenSSL::SSL absl::strings fmt::fmt LABELS unit timed)
target_sources(unit_tls PRIVATE ../peer/certificates.cc)
target_link_libraries(unit_tls PRIVATE millrace_peer)
