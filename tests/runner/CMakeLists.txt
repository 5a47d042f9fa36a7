millrace_add_test(runner TIMEOUT 600 LABELS unit COMMAND ${MILLRACE_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/runner_test.py -v)
