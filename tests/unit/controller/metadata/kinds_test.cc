#include "controller/metadata/subjects/kinds.h"

#include <set>

#include "controller/metadata/codec.h"
#include "controller/metadata/command.h"
#include "tests/support/catch.h"

namespace millrace::controller {
namespace {

template <class Kind>
concept IsCompleteKind = requires(const Kind& k) {
  Kind{k.field, k.version, k.encode, k.decode, k.apply, k.hash, k.snapshot};
};

// clang-format off: each line omits one member
template <class Kind>
concept AcceptsAnOmission =
    requires(const Kind& k) { Kind{.version = k.version, .encode = k.encode, .decode = k.decode, .apply = k.apply, .hash = k.hash, .snapshot = k.snapshot}; } ||
    requires(const Kind& k) { Kind{.field = k.field, .encode = k.encode, .decode = k.decode, .apply = k.apply, .hash = k.hash, .snapshot = k.snapshot}; } ||
    requires(const Kind& k) { Kind{.field = k.field, .version = k.version, .decode = k.decode, .apply = k.apply, .hash = k.hash, .snapshot = k.snapshot}; } ||
    requires(const Kind& k) { Kind{.field = k.field, .version = k.version, .encode = k.encode, .apply = k.apply, .hash = k.hash, .snapshot = k.snapshot}; } ||
    requires(const Kind& k) { Kind{.field = k.field, .version = k.version, .encode = k.encode, .decode = k.decode, .hash = k.hash, .snapshot = k.snapshot}; } ||
    requires(const Kind& k) { Kind{.field = k.field, .version = k.version, .encode = k.encode, .decode = k.decode, .apply = k.apply, .snapshot = k.snapshot}; } ||
    requires(const Kind& k) { Kind{.field = k.field, .version = k.version, .encode = k.encode, .decode = k.decode, .apply = k.apply, .hash = k.hash}; };
// clang-format on

TEST_CASE("subjects: the kind of a record does not compile without one of its members") {
  STATIC_REQUIRE(IsCompleteKind<RecordKind<TierRecord>>);
  STATIC_REQUIRE_FALSE(AcceptsAnOmission<RecordKind<TierRecord>>);
}

TEST_CASE("subjects: a record above the cluster's version is refused") {
  const MetadataTransaction records{QuotaRecord(), TierStoreRecord()};
  REQUIRE_OK(check_record_versions(records, kTierVersion));
  REQUIRE_ERROR(check_record_versions(records, kTierVersion - 1), ErrorCode::kUnsupportedVersion);
}

TEST_CASE("subjects: no two records or commands have the same field") {
  std::set<int> fields;
  const auto add = [&]<class Value>() { REQUIRE(fields.insert(Value::kKind.field.value).second); };
  SubjectRecords::for_each(add);
  fields.clear();
  SubjectCommands::for_each(add);
}

}  // namespace
}  // namespace millrace::controller
