# Not below tests/unit/node, for node/metadata_log is a library of its own.
millrace_test(unit_metadata_log SECONDS 30 DEPS millrace_sim millrace_metadata_log LABELS unit core)
