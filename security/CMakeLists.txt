millrace_library(millrace_security DEPS millrace_base OpenSSL::SSL)
