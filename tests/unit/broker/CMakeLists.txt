millrace_test(unit_broker SECONDS 45 DEPS millrace_broker millrace_broker_harness LABELS unit)
target_sources(unit_broker PRIVATE partition/replica_group.cc)
