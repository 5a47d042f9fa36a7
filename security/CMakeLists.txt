millrace_library(millrace_security EXCLUDE oauth DEPS millrace_base OpenSSL::SSL)

add_subdirectory(oauth)
