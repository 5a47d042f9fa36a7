#pragma once

#include <cstdint>

#include "base/result.h"
#include "base/type_list.h"

namespace millrace::metadata::v1 {
class Record;
}
namespace millrace::command::v1 {
class Request;
}

/// What a subject of the metadata has to define for each of its records and commands
/// (docs/decisions/0046-metadata-by-subject.md). No member of a kind has a default, so a kind that
/// lacks one does not compile.
namespace millrace::controller {

class ImageChange;
class MetadataImage;
class SnapshotRecords;
struct Topic;

/// A member that an initializer cannot omit.
template <class Value>
struct Required {
  constexpr Required(Value given) : value(given) {}
  Value value;
};

/// `Scope` is what holds the record's items: the image, or each topic.
template <class Record, class Scope = MetadataImage>
struct RecordKind {
  Required<int> field;  // in `Record` of proto/metadata.proto
  /// The lowest millrace.version that knows everything in the record.
  std::int16_t (&version)(const Record&);
  void (&encode)(const Record&, metadata::v1::Record&);
  /// Errors: kCorrupt; kUnsupportedVersion for an unknown field.
  Result<Record> (&decode)(const metadata::v1::Record&);
  /// Changes the image and its hash. Errors: kCorrupt if the record does not fit the image.
  Status (&apply)(const Record&, ImageChange&);
  /// The sum of the hashes of all items that such records have set.
  std::uint64_t (&hash)(const Scope&);
  /// Adds the records that set those items again.
  void (&snapshot)(const Scope&, SnapshotRecords&);
};

template <class Body>
struct CommandKind {
  Required<int> field;  // in `Request` of proto/command.proto
  /// Whether a client's request causes it. The RequestRouter retries such a command after an
  /// election; the parts of a node retry theirs themselves.
  Required<bool> is_admin_command;
  /// The lowest millrace.version that knows everything in the command.
  std::int16_t (&version)(const Body&);
  void (&encode)(const Body&, command::v1::Request&);
  /// The request has no unknown field. Errors: kMalformed.
  Result<Body> (&decode)(const command::v1::Request&);
};

/// The `version` of a kind whose fields all came with one version.
template <std::int16_t kVersion, class Value>
std::int16_t since_version(const Value& /*value*/) {
  return kVersion;
}

}  // namespace millrace::controller
