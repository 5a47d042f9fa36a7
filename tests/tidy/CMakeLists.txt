# The structure of the source, and that the checks of it see. No build needed: ./dev lint runs them too.
millrace_add_test(tidy TIMEOUT 600 LABELS tidy COMMAND ${MILLRACE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/tidy.py)
millrace_add_test(tidy_planted TIMEOUT 600 LABELS tidy COMMAND ${MILLRACE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/tidy_test.py)
millrace_add_test(tidy_new_files TIMEOUT 600 LABELS tidy
  COMMAND ${MILLRACE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/new_files_test.py)
# Without the label tidy, because only ./dev test --rest installs clang-tidy.
millrace_add_test(lint_finding TIMEOUT 600 COMMAND ${MILLRACE_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/lint_finding_test.py)
millrace_add_test(tidy_release TIMEOUT 600 LABELS tidy COMMAND ${MILLRACE_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/release_test.py -v)
