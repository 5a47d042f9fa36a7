#pragma once

#include "base/result.h"
#include "controller/metadata/records.h"

namespace millrace::metadata::v1 {
class Backup;
class BackupItem;
class OffsetList;
}  // namespace millrace::metadata::v1

namespace millrace::controller::entries {

void fill_backup(const Backup& from, metadata::v1::Backup& to);
Backup read_backup(const metadata::v1::Backup& from);
void fill_offset_list(const OffsetList& from, metadata::v1::OffsetList& to);
OffsetList read_offset_list(const metadata::v1::OffsetList& from);
void fill_backup_item(const BackupRecord& from, metadata::v1::BackupItem& to);
Result<MetadataRecord> read_backup_item(const metadata::v1::BackupItem& from);

}  // namespace millrace::controller::entries
