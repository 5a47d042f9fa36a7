millrace_process_test(helm_chart SECONDS 30)
millrace_process_test(sidecar SECONDS 40)

# These run in the sandbox of sandbox.py, which needs root.
function(millrace_sandbox_test name script timeout)
  millrace_add_test(${name} TIMEOUT ${timeout} LABELS process soak sandbox
    COMMAND ${MILLRACE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${script} -v
    PROGRAMS millraced millrace ENVIRONMENT MILLRACE_BIN=${CMAKE_RUNTIME_OUTPUT_DIRECTORY})
endfunction()

# ./dev soak container. Its short variant is tests/integration/container_test.py.
millrace_sandbox_test(container_long engine_test.py 5400)
millrace_sandbox_test(kubernetes kubernetes_test.py 3600)
