add_executable(s3_driver s3_driver.cc)
target_link_libraries(s3_driver PRIVATE millrace_s3)
millrace_unoptimised(s3_driver)

millrace_process_test(s3_client SECONDS 40 PROGRAMS s3_driver)
