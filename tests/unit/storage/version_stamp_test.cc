#include "storage/version_stamp.h"

#include "storage/whole_file.h"
#include "tests/support/catch.h"
#include "tests/support/sim_file_system.h"

namespace millrace::storage {

TEST_CASE("the version stamp keeps out programs older than the newest that wrote") {
  sim::SimFileSystem files(1, {});
  REQUIRE_OK(ensure_directory(files, "/d"));
  REQUIRE_OK(check_version_stamp(files, "/d", "0.1.0"));
  REQUIRE_OK(raise_version_stamp(files, "/d", "0.9.0"));
  REQUIRE_OK(check_version_stamp(files, "/d", "1.0.0"));
  REQUIRE_OK(raise_version_stamp(files, "/d", "0.10.0"));
  REQUIRE_OK(raise_version_stamp(files, "/d", "0.10.0"));
  const auto older = raise_version_stamp(files, "/d", "0.9.7");
  REQUIRE(older.error().code == ErrorCode::kUnsupportedVersion);
  REQUIRE(older.error().message.ends_with("install 0.10.0 or newer"));
  REQUIRE_FALSE(check_version_stamp(files, "/d", "0.9.7"));
  for (const char* text : {"", "1.2", "1.2.x", "1.2.3.4", "-1.0.0"}) {
    REQUIRE_OK(replace_whole_file(files, "/d/program-version", as_bytes(text)));
    REQUIRE(raise_version_stamp(files, "/d", "9.0.0").error().code == ErrorCode::kCorrupt);
  }
}

}  // namespace millrace::storage
