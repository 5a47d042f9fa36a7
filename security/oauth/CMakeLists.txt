millrace_library(millrace_oauth DEPS millrace_web PRIVATE_DEPS absl::strings OpenSSL::Crypto millrace::cjose)
