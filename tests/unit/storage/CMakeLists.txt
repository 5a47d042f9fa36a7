millrace_test(unit_storage DEPS millrace_storage millrace_sim LABELS unit)
# The cases that try every byte or every step take minutes with ASan: only ./dev soak runs them there.
millrace_add_test(unit_storage_sanitized TIMEOUT 1200 SECONDS 75 LABELS core COMMAND unit_storage ~[exhaustive])
