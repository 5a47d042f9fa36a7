millrace_test(unit_security DEPS millrace_security LABELS unit)
