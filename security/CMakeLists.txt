millrace_library(millrace_security EXCLUDE oauth DEPS millrace_base OpenSSL::SSL absl::strings)

add_subdirectory(oauth)
