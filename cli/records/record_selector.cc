#include "cli/records/record_selector.h"

#include <fmt/format.h>

#include <ostream>

#include "cli/output/table.h"
#include "cli/records/record_source.h"
#include "cli/records/selection_options.h"
#include "cli/text/encoding.h"
#include "inspect/wire_format.h"

namespace millrace::cli {
namespace {

/// Higher than the console's, because the command does not take a node's memory.
constexpr inspect::DecodeLimits kCommandDecodeLimits{.input_bytes_max = 16 << 20,
                                                     .json_bytes_max = 64 << 20,
                                                     .memory_bytes_max = 1 << 30,
                                                     .timeout = std::chrono::seconds(10)};

Answer<void> check_was_searched(const Record& record, bool needs_schema) {
  for (const auto* const decoded : {&record.decoded_key, &record.decoded_value}) {
    if (!*decoded || !((*decoded)->is_retriable || (needs_schema && !(*decoded)->type))) continue;
    return problem(
        {ExitCode::kFailed, "NOT_DECODED", record.topic,
         fmt::format("offset {} of {}/{} cannot be searched: {}", record.offset.value(),
                     record.topic, record.partition.value(), printable((*decoded)->error)),
         "the group has not committed it; run the command again when that is fixed, or search "
         "bytes without --schema-registry"});
  }
  return {};
}

Answer<inspect::RecordFilter> record_filter_of(const Invocation& invocation) {
  inspect::RecordFilter::Options options{.pattern = invocation.text("--grep")};
  if (const auto text = invocation.text("--key")) {
    // A JSON key has escapes of its own.
    const bool is_json = text->starts_with('{') && Json::accept(*text);
    CLI_LET(key, is_json ? *text : unescape(*text, "--key"));
    options.key = std::move(key);
  }
  auto filter = inspect::RecordFilter::create(std::move(options));
  if (filter) return std::move(*filter);
  return problem(usage_problem("--grep", "--grep: " + filter.error().message,
                               R"(the syntax is RE2's; \QTEXT\E matches TEXT literally)"));
}

Answer<std::unique_ptr<inspect::RecordDecoder>> record_decoder_of(const Context& context) {
  CLI_LET(registry, chosen_registry(context));
  if (!registry) return nullptr;
  auto decoder = inspect::RecordDecoder::create(*std::move(registry), kCommandDecodeLimits);
  if (!decoder) return problem(usage_problem("--schema-registry", decoder.error().message));
  return std::move(*decoder);
}

}  // namespace

Answer<RecordSelector> RecordSelector::create(Context& context, Skipping skipping) {
  CLI_LET(filter, record_filter_of(context.invocation()));
  CLI_LET(decoder, record_decoder_of(context));
  RecordSelector selector(context);
  selector.skipping_ = skipping;
  selector.has_pattern_ = context.invocation().has("--grep");
  selector.filter_ = std::move(filter);
  selector.decoder_ = std::move(decoder);
  return selector;
}

Answer<bool> RecordSelector::select(std::span<Record> records,
                                    const std::function<bool(const Record&)>& on_match) {
  while (!records.empty()) {
    const std::size_t count = decoder_ ? decoder_->decode(records) : records.size();
    if (decoder_ && context_.interrupted()) return false;
    for (Record& each : records.first(count)) {
      const Record record = std::move(each);  // frees its JSON before more is decoded
      maybe_warn(record, "key", record.decoded_key);
      maybe_warn(record, "value", record.decoded_value);
      if (filter_.matches(record)) {
        has_match_ = true;
        if (!on_match(record)) return true;
      } else if (has_pattern_ && record.has_partial_headers) {
        CLI_TRY(check_whole_headers(record));
      } else if (decoder_ && skipping_ != Skipping::kAll) {
        CLI_TRY(check_was_searched(record, skipping_ == Skipping::kOnlySearched));
      } else if (!decoder_) {
        count_if_encoded(record);
      }
    }
    records = records.subspan(count);
  }
  return true;
}

void RecordSelector::count_if_encoded(const Record& record) {
  auto framing = has_pattern_ ? framing_of(inspect::RecordPart::kValue, record) : std::nullopt;
  if (!framing) framing = framing_of(inspect::RecordPart::kKey, record);
  if (!framing) return;
  const bool may_be_number =
      !framing->is_in_header &&
      inspect::kSchemaPrefixBytes + framing->payload.size() == sizeof(std::int64_t);
  ++(may_be_number ? skipped_with_schema_or_number_ : skipped_with_schema_);
}

void RecordSelector::finish() {
  if (!has_match_) skipped_with_schema_ += skipped_with_schema_or_number_;
  if (skipped_with_schema_ > 0)
    err_ << fmt::format(
        "warning: {} records seem to have a schema, and were searched as bytes; --schema-registry "
        "decodes them\n",
        skipped_with_schema_);
  if (failures_ <= kWarningsMax) return;
  err_ << fmt::format("warning: {} keys and values were not decoded; -o json has the reasons\n",
                      failures_);
}

void RecordSelector::maybe_warn(const Record& record, std::string_view part,
                                const std::optional<inspect::Decoded>& decoded) {
  if (!decoded || (decoded->error.empty() && decoded->omitted.empty()) ||
      ++failures_ > kWarningsMax)
    return;
  err_ << fmt::format(
      "warning: the {} at offset {} of {}/{} was not decoded{}\n", part, record.offset.value(),
      record.topic, record.partition.value(),
      printable(decoded->error.empty() ? " whole: its schema lacks " + decoded->omitted
                                       : ": " + decoded->error));
}

}  // namespace millrace::cli
