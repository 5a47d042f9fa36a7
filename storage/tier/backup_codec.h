#pragma once

#include <map>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"

namespace millrace::storage {

/// The objects of a backup: docs/formats/tier.md. Errors of the decoders: kCorrupt,
/// kUnsupportedVersion.

inline constexpr std::uint32_t kBackupObjectBytesMax = 256 << 20;

struct BackupContent {
  std::vector<std::string> entries;  // of a metadata snapshot
  std::vector<std::string> gaps;     // why the backup is partial
  std::map<std::string, std::string> topic_defaults{};
  std::vector<std::string> deleted_topics{};
  friend bool operator==(const BackupContent&, const BackupContent&) = default;
};

BytesChain encode_backup(const BackupContent& content, const std::string& name);
Result<BackupContent> decode_backup(const SharedBytes& stored, const std::string& name);

struct SavedOffset {
  TopicPartitionId id;
  Offset offset;
  std::string metadata{};
  bool is_copy = false;  // of a mirror
  friend bool operator==(const SavedOffset&, const SavedOffset&) = default;
};

struct SavedGroup {
  std::string id;
  bool is_share = false;
  std::vector<SavedOffset> offsets{};
  friend bool operator==(const SavedGroup&, const SavedGroup&) = default;
};

struct EncodedOffsetList {
  BytesChain body;
  std::uint32_t checksum = 0;  // the same for the same groups, whatever the name
};

EncodedOffsetList encode_offset_list(const std::vector<SavedGroup>& groups,
                                     const std::string& name);
Result<std::vector<SavedGroup>> decode_offset_list(const SharedBytes& stored,
                                                   const std::string& name);

}  // namespace millrace::storage
