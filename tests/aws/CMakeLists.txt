# The programs as a later release would have them: this version takes the place of the one in millrace_base.
add_library(newer_version OBJECT ${CMAKE_SOURCE_DIR}/base/version.cc)
target_include_directories(newer_version PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_definitions(newer_version PRIVATE MILLRACE_VERSION="99.0.0")
add_executable(millraced_newer $<TARGET_OBJECTS:millraced>)
target_link_libraries(millraced_newer PRIVATE newer_version millrace_node)
add_executable(millrace_newer $<TARGET_OBJECTS:millrace>)
target_link_libraries(millrace_newer PRIVATE newer_version millrace_cli)

millrace_process_test(aws_template TIMEOUT 300)
millrace_process_test(aws_boot TIMEOUT 600)
millrace_process_test(aws_drill TIMEOUT 600)
# They wait most of the time, in namespaces of their own. The last two pack in the same folder.
set_tests_properties(aws_template aws_boot aws_drill PROPERTIES RUN_SERIAL OFF)
set_tests_properties(aws_boot aws_drill PROPERTIES RESOURCE_LOCK package)
