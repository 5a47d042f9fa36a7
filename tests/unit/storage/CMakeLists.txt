millrace_test(unit_storage DEPS millrace_storage millrace_sim LABELS unit core)
