# What tests share. millrace_test_support has the entry point of Catch2 programs, millrace_sim the simulated
# surroundings, for programs with an entry point of their own too.
add_library(millrace_sim STATIC log_driver.cc sim_bucket.cc sim_file_system.cc)
target_include_directories(millrace_sim PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(millrace_sim PUBLIC millrace_storage)
millrace_unity(millrace_sim)

add_library(millrace_source_path STATIC source_path.cc)
target_include_directories(millrace_source_path PUBLIC ${CMAKE_SOURCE_DIR})
target_compile_definitions(millrace_source_path PRIVATE MILLRACE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")

add_library(millrace_test_support STATIC catch_main.cc)
target_link_libraries(millrace_test_support PUBLIC millrace_base millrace_source_path Catch2::Catch2)
millrace_unoptimised(millrace_test_support)

add_library(millrace_relay STATIC relay.cc)
target_include_directories(millrace_relay PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(millrace_relay PUBLIC millrace_base Threads::Threads)

# The file is named like a program, so that a test can list it in PROGRAMS. A library cannot be linked with -pie.
add_library(shifted_clock MODULE shifted_clock.cc)
set_target_properties(shifted_clock PROPERTIES
  PREFIX "" SUFFIX "" LIBRARY_OUTPUT_DIRECTORY ${CMAKE_RUNTIME_OUTPUT_DIRECTORY} LINK_OPTIONS "")

add_subdirectory(broker_harness)
add_subdirectory(quorum)
add_subdirectory(scripted_source)
