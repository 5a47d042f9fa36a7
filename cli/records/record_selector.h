#pragma once

#include <functional>
#include <memory>
#include <span>

#include "cli/context.h"
#include "cli/records/record.h"
#include "inspect/record_decoder.h"
#include "inspect/record_filter.h"

namespace millrace::cli {

/// Applies --schema-registry, --key and --grep to the records that a command has read.
class RecordSelector {
 public:
  /// Further keys and values that cannot be decoded are only counted.
  static constexpr std::int64_t kWarningsMax = 10;

  /// Which records that were not decoded may be skipped. A caller that commits never sees them
  /// again.
  enum class Skipping : std::uint8_t { kAll, kUnlessRetriable, kOnlySearched };

  /// `context` outlives the result.
  static Answer<RecordSelector> create(Context& context, Skipping skipping);

  /// Passes the matching records to `on_match` until it returns false. It moves from `records`.
  /// Returns false after an interrupt. A group must not commit the records then, nor after a
  /// problem.
  Answer<bool> select(std::span<Record> records,
                      const std::function<bool(const Record&)>& on_match);
  [[nodiscard]] bool searches_headers() const { return has_pattern_; }
  /// Reports how many warnings were left out, and records that only a registry makes searchable.
  void finish();

 private:
  explicit RecordSelector(Context& context) : context_(context), err_(context.io().err) {}
  void count_if_encoded(const Record& record);
  void maybe_warn(const Record& record, std::string_view part,
                  const std::optional<inspect::Decoded>& decoded);

  const Context& context_;
  std::ostream& err_;
  inspect::RecordFilter filter_;
  std::unique_ptr<inspect::RecordDecoder> decoder_;  // null without a registry
  Skipping skipping_ = Skipping::kAll;
  bool has_pattern_ = false;
  std::int64_t skipped_with_schema_ = 0;            // without a registry
  std::int64_t skipped_with_schema_or_number_ = 0;  // a 64-bit number can begin like a schema id
  bool has_match_ = false;
  std::int64_t failures_ = 0;
};

}  // namespace millrace::cli
