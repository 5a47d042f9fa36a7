millrace_test(unit_node EXCLUDE peer s3 tls DEPS millrace_sim millrace_node nlohmann_json::nlohmann_json OpenSSL::SSL
  millrace::cjose LABELS unit timed threads)
target_sources(unit_node PRIVATE peer/certificates.cc)
