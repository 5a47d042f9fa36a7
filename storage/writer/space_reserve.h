#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "base/result.h"
#include "storage/file_system.h"

/// A file that reserves space for the writes that a node needs on a full disk. A start releases it
/// for recovery, checkpoints and the metadata log, and reserves it again before clients can write.
/// Compactions and deletions borrow from it for the files that they write before they free space.
/// Layout: docs/formats/log_directory.md.
namespace millrace::storage {

/// Twice what sums and indexes of all that is written between two checkpoints can take.
inline constexpr std::uint64_t kReserveBytesMax = 64 << 20;
/// Of a small file system at most one part in so many.
inline constexpr std::uint64_t kReserveShare = 32;
/// Less is of no use.
inline constexpr std::uint64_t kReserveBytesMin = 1 << 20;

/// What a write may need beyond its bytes, for the file system's own structures.
inline constexpr std::uint64_t kFileOverheadBytes = 64 << 10;

/// What does not fit is tried again less one part in so many.
inline constexpr std::uint64_t kReserveStep = 8;

/// How much to reserve in `directory`'s file system. Errors: those of FileSystem::space.
Result<std::uint64_t> reserve_goal(FileSystem& files, const std::string& directory);

/// Takes `bytes`, or as much as is free but for one part in kReserveStep, durably. The result is
/// how much was taken, 0 when less than kReserveBytesMin is. What was reserved before is given up
/// first. Errors: kIo and others, but never kNoSpace.
Result<std::uint64_t> reserve_space(FileSystem& files, const std::string& directory,
                                    std::uint64_t bytes);

/// Gives up so much of it, or what is left, for a write that brings more space back. False when
/// nothing was given up.
bool borrow_from_reserve(FileSystem& files, const std::string& directory, std::uint64_t bytes);
/// Calls `write`, which needs `bytes`. As long as it fails with kNoSpace and the reserve lasts,
/// borrows that much and calls it again. Space that is borrowed earlier would go to producers.
Status write_with_reserve(FileSystem& files, const std::string& directory, std::uint64_t bytes,
                          const std::function<Status()>& write);
/// Takes back what was borrowed, if there is room for it. Returns false if there was not.
bool refill_reserve(FileSystem& files, const std::string& directory);

/// Gives it up; nothing when nothing is reserved.
Status release_space(FileSystem& files, const std::string& directory);

}  // namespace millrace::storage
