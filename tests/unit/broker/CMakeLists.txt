millrace_test(unit_broker DEPS millrace_broker millrace_broker_harness LABELS unit)
target_sources(unit_broker PRIVATE partition/replica_group.cc)
