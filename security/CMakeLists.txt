millrace_library(millrace_security EXCLUDE oauth web DEPS millrace_base OpenSSL::SSL absl::strings)

add_subdirectory(oauth)
add_subdirectory(web)
