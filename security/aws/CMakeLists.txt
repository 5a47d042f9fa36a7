millrace_library(millrace_aws DEPS millrace_web PRIVATE_DEPS millrace_security absl::strings absl::time OpenSSL::Crypto millrace::pugixml)
