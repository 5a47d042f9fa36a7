millrace_test(unit_cli SECONDS 60 DEPS millrace_sim millrace_cli millrace_kafka millrace::rdkafka nlohmann_json::nlohmann_json
  OpenSSL::SSL
  LABELS unit timed)
target_sources(unit_cli PRIVATE support/fake_answers.cc support/fake_node.cc support/run_cli.cc
  support/tls_identity.cc)
