#pragma once

#include <array>
#include <string_view>

/// Bugs that the simulator of clusters must find, as in raft/planted.h: one of them in one test
/// build alone.
namespace millrace::storage {

enum class Bug {
  kNone,
  kAbortedKeyCounted,      // compaction takes an aborted record for the last one of its key
  kMarkerPurgedEarly,      // compaction removes a marker while records of its transaction remain
  kEmptyProducerUnfenced,  // the epoch of a producer without remembered batches is not compared
  kOpenNotSaved,           // a producer snapshot leaves out open transactions
  kScrubReadsCache,        // the scrubber checks the page cache instead of the disk
  kScrubTrustsLoadedSums,  // ... and the sums in memory instead of their file
  kOutdatedScrubBelieved,  // a segment that was deleted or replaced meanwhile counts as damaged
  kBatchCrcUnchecked,      // a read does not compare a batch with its CRC
  kSumUnchecked,           // ... nor its header with its sum
  kRecentBatchesKept,      // truncated batches are still read from memory
};

struct NamedBug {
  Bug bug;
  std::string_view name;
};
inline constexpr std::array kBugs{
    NamedBug{Bug::kAbortedKeyCounted, "aborted-key-counted"},
    NamedBug{Bug::kMarkerPurgedEarly, "marker-purged-early"},
    NamedBug{Bug::kEmptyProducerUnfenced, "empty-producer-unfenced"},
    NamedBug{Bug::kOpenNotSaved, "open-not-saved"},
    NamedBug{Bug::kScrubReadsCache, "scrub-reads-cache"},
    NamedBug{Bug::kScrubTrustsLoadedSums, "scrub-trusts-loaded-sums"},
    NamedBug{Bug::kOutdatedScrubBelieved, "outdated-scrub-believed"},
    NamedBug{Bug::kBatchCrcUnchecked, "batch-crc-unchecked"},
    NamedBug{Bug::kSumUnchecked, "sum-unchecked"},
    NamedBug{Bug::kRecentBatchesKept, "recent-batches-kept"},
};

#ifdef MILLRACE_PLANTED_BUGS
/// Set before the first log is opened, by the test program alone.
extern Bug the_planted_bug;
inline bool planted(Bug bug) {
  return bug == the_planted_bug;
}
#else
constexpr bool planted(Bug /*bug*/) {
  return false;
}
#endif

}  // namespace millrace::storage
