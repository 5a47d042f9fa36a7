millrace_library(millrace_security EXCLUDE aws oauth web DEPS millrace_base OpenSSL::SSL absl::strings)

add_subdirectory(aws)
add_subdirectory(oauth)
add_subdirectory(web)
