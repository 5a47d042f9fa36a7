#include "storage/version_stamp.h"

#include "base/version.h"
#include "storage/whole_file.h"
#include "tests/support/catch.h"
#include "tests/support/sim_file_system.h"

namespace millrace::storage {

TEST_CASE("the version stamp keeps out programs older than it names, and is never lowered") {
  sim::SimFileSystem files(1, {});
  REQUIRE_OK(ensure_directory(files, "/d"));
  REQUIRE_OK(check_version_stamp(files, "/d", "0.1.0"));
  REQUIRE_OK(raise_version_stamp(files, "/d", "0.9.0"));
  REQUIRE_OK(check_version_stamp(files, "/d", "1.0.0"));
  REQUIRE_OK(raise_version_stamp(files, "/d", "0.10.0"));
  REQUIRE_OK(raise_version_stamp(files, "/d", "0.10.0"));
  REQUIRE_OK(raise_version_stamp(files, "/d", "0.9.7"));
  const auto older = check_version_stamp(files, "/d", "0.9.7");
  REQUIRE(older.error().code == ErrorCode::kUnsupportedVersion);
  REQUIRE(older.error().message.ends_with("install 0.10.0 or newer"));
  for (const char* text : {"", "1.2", "1.2.x", "1.2.3.4", "-1.0.0"}) {
    REQUIRE_OK(replace_whole_file(files, "/d/program-version", as_bytes(text)));
    REQUIRE(raise_version_stamp(files, "/d", "9.0.0").error().code == ErrorCode::kCorrupt);
  }
}

TEST_CASE("a program that writes stamps the release to which a rollback is possible") {
  sim::SimFileSystem files(1, {});
  REQUIRE_OK(ensure_directory(files, "/d"));
  REQUIRE_OK(stamp_before_writing(files, "/d"));
  REQUIRE_OK(check_version_stamp(files, "/d", rollback_version()));
  REQUIRE_ERROR(check_version_stamp(files, "/d", "0.2.0"), ErrorCode::kUnsupportedVersion);
  REQUIRE_OK(raise_version_stamp(files, "/d", "99.0.0"));
  REQUIRE_ERROR(stamp_before_writing(files, "/d"), ErrorCode::kUnsupportedVersion);
}

TEST_CASE("the version stamp is raised durably on a full disk") {
  sim::SimFileSystem files(1, {});
  REQUIRE_OK(ensure_directory(files, "/d"));
  REQUIRE_OK(raise_version_stamp(files, "/d", "0.3.0"));
  files.set_capacity(files.size_of("/d/program-version"));
  REQUIRE_ERROR(raise_version_stamp(files, "/d", "0.10.0"), ErrorCode::kNoSpace);
  REQUIRE_OK(raise_version_stamp(files, "/d", "0.4.0"));
  files.power_cut();
  REQUIRE_ERROR(check_version_stamp(files, "/d", "0.3.0"), ErrorCode::kUnsupportedVersion);
  REQUIRE_OK(check_version_stamp(files, "/d", "0.4.0"));
}

}  // namespace millrace::storage
