# The programs as a later release would have them: this version takes the place of the one in millrace_base.
add_library(newer_version OBJECT ${CMAKE_SOURCE_DIR}/base/version.cc)
target_include_directories(newer_version PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_definitions(newer_version PRIVATE MILLRACE_VERSION="99.0.0")
add_executable(millraced_newer $<TARGET_OBJECTS:millraced>)
target_link_libraries(millraced_newer PRIVATE newer_version millrace_node)
add_executable(millrace_newer $<TARGET_OBJECTS:millrace>)
target_link_libraries(millrace_newer PRIVATE newer_version millrace_cli)

millrace_process_test(aws_template SECONDS 30)
millrace_process_test(aws_stack SECONDS 40)
millrace_process_test(aws_trial SECONDS 120 LONG_SECONDS 600 PROGRAMS millraced_newer millrace_newer)
millrace_process_test(aws_boot SECONDS 350 PROGRAMS millraced_newer millrace_newer)
millrace_process_test(aws_drill SECONDS 200 LONG_SECONDS 200 PROGRAMS millraced_newer millrace_newer)
