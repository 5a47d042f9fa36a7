millrace_test(unit_s3 DEPS millrace_s3 LABELS unit)
