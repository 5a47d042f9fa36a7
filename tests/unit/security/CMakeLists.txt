millrace_test(unit_security DEPS millrace_aws millrace_oauth millrace_security millrace::cjose LABELS unit)
