# A library of its own, so that the broker and the simulators do not link libcurl.
millrace_library(millrace_web
  DEPS millrace_base nlohmann_json::nlohmann_json
  PRIVATE_DEPS absl::strings millrace::curl millrace_security)
