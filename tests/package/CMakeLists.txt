millrace_process_test(portable SECONDS 20)
millrace_process_test(dev_refusals SECONDS 5)
millrace_process_test(apt_lock SECONDS 10)

millrace_add_test(portable_trial TIMEOUT 1800 LABELS process soak long PROGRAMS millraced millrace
  COMMAND ${CMAKE_SOURCE_DIR}/dev package --portable --try ENVIRONMENT MILLRACE_BUILD=${CMAKE_BINARY_DIR})
# The programs are built first so that the build in the root finds their objects in ccache.
millrace_add_test(other_linux TIMEOUT 10800 LABELS process soak long PROGRAMS millraced millrace
  COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/other_linux_trial.sh)
