millrace_test(unit_health DEPS millrace_health LABELS unit)
