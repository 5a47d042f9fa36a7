millrace_test(unit_kafka_errors DEPS millrace_kafka LABELS unit)
