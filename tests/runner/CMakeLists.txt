millrace_add_test(runner TIMEOUT 600 LABELS unit COMMAND ${MILLRACE_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/runner_test.py -v)
# ./dev unit and its debug build, on the smallest folder.
millrace_add_test(edit_loop TIMEOUT 1200 COMMAND ${CMAKE_SOURCE_DIR}/dev unit base)
