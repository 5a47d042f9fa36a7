#include "node/config/bucket_settings.h"

#include <fmt/format.h>

namespace millrace::node {

Result<std::optional<S3Location>> bucket_of(const Settings& settings) {
  constexpr const char* kEnable = "remote.log.storage.system.enable";
  if (!settings.get_bool(kEnable)) {
    for (const char* name : {"millrace.s3.url", "millrace.s3.region", "millrace.s3.endpoint",
                             "millrace.s3.encryption", "millrace.s3.kms.key.id"}) {
      if (!settings.text(name).empty())
        return fail(ErrorCode::kInvalidConfig,
                    fmt::format("{}: tiered storage is off; set {}=true, or remove this setting",
                                name, kEnable));
    }
    return std::optional<S3Location>();
  }
  if (settings.text("millrace.s3.url").empty())
    return fail(
        ErrorCode::kInvalidConfig,
        fmt::format("{}: no bucket is named; set millrace.s3.url=s3://BUCKET/PREFIX", kEnable));
  auto location = S3Location::parse(
      settings.text("millrace.s3.url"), settings.text("millrace.s3.region"),
      settings.text("millrace.s3.endpoint"),
      {settings.text("millrace.s3.addressing"), settings.text("millrace.s3.encryption"),
       settings.text("millrace.s3.kms.key.id")});
  if (!location)
    return fail(ErrorCode::kInvalidConfig,
                "millrace.s3.url or another millrace.s3 setting: " + location.error().message);
  return std::optional(std::move(*location));
}

}  // namespace millrace::node
