millrace_library(millrace_aws DEPS millrace_web PRIVATE_DEPS absl::strings absl::time OpenSSL::Crypto millrace::pugixml)
