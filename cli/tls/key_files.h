#pragma once

#include <string>

#include "base/result.h"
#include "cli/tls/certificates.h"

/// Certificates and keys as files of one directory: NAME.crt (0644) and NAME.key (0600). All calls
/// block.
namespace millrace::cli {

/// The certificate authority among the identities of a directory. Its files stay with who made
/// them: with its key one can be any node.
inline constexpr const char* kAuthorityName = "ca";

/// Creates the directory, whose parent exists, if it is missing. Errors: kPermission, kIo.
Status ensure_key_directory(const std::string& directory);

/// Whether one of the two files is there.
Result<bool> has_identity(const std::string& directory, const std::string& name);

/// One certificate or key. Errors: as below, and kCorrupt when it is too large for one.
Result<std::string> read_key_file(const std::string& path);

/// Both files. Errors: kNotFound, kPermission, kIo.
Result<Identity> read_identity(const std::string& directory, const std::string& name);

/// Writes both, each to a temporary name that only its owner may read, synced, then renamed; the
/// key, if any, comes first. What root writes for a node belongs to the owner of the directory.
/// Takes the place of what is there. A crash may leave a new key beside an old certificate, which a
/// node refuses: write them again. Errors: kPermission, kNoSpace, kIo.
Status write_identity(const std::string& directory, const std::string& name,
                      const Identity& identity);

}  // namespace millrace::cli
