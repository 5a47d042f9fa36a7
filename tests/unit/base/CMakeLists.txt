millrace_test(unit_base DEPS millrace_base LABELS unit)
