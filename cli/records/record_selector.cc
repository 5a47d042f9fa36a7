#include "cli/records/record_selector.h"

#include <fmt/format.h>

#include <ostream>

#include "cli/output/table.h"
#include "cli/text/encoding.h"

namespace millrace::cli {
namespace {

/// Higher than the console's, because the command does not take a node's memory.
constexpr inspect::DecodeLimits kCommandDecodeLimits{.input_bytes_max = 16 << 20,
                                                     .json_bytes_max = 64 << 20,
                                                     .memory_bytes_max = 1 << 30,
                                                     .timeout = std::chrono::seconds(10)};

Answer<void> check_was_searched(const Record& record) {
  for (const auto* const decoded : {&record.decoded_key, &record.decoded_value}) {
    if (!*decoded || !(*decoded)->is_retriable) continue;
    return problem(
        {ExitCode::kFailed, "NOT_DECODED", record.topic,
         fmt::format("offset {} of {}/{} cannot be searched: {}", record.offset.value(),
                     record.topic, record.partition.value(), printable((*decoded)->error)),
         "the group has not committed it; run the command again when that is fixed"});
  }
  return {};
}

Answer<inspect::RecordFilter> record_filter_of(const Invocation& invocation) {
  inspect::RecordFilter::Options options{.pattern = invocation.text("--grep")};
  if (const auto text = invocation.text("--key")) {
    CLI_LET(key, unescape(*text, "--key"));
    options.key = std::move(key);
  }
  auto filter = inspect::RecordFilter::create(std::move(options));
  if (filter) return std::move(*filter);
  return problem(usage_problem("--grep", "--grep: " + filter.error().message,
                               R"(the syntax is RE2's; \QTEXT\E matches TEXT literally)"));
}

Answer<std::unique_ptr<inspect::RecordDecoder>> record_decoder_of(const Context& context) {
  const std::string ca_flag = "--schema-registry-ca";
  const auto url = context.invocation().text("--schema-registry");
  const auto ca_file = context.invocation().text(ca_flag);
  if (ca_file && !url) return problem(usage_problem(ca_flag, ca_flag + " needs --schema-registry"));
  if (!url) return nullptr;
  if (const auto text = ca_file ? web::read_document(*ca_file) : ""; !text) {
    return problem(usage_problem(
        ca_flag, fmt::format("{}: cannot read {}: {}", ca_flag, *ca_file, text.error().message)));
  }
  auto decoder = inspect::RecordDecoder::create(
      {.url = *url,
       .user_info = context.environment()("MILLRACE_SCHEMA_REGISTRY_USER_INFO").value_or(""),
       .ca_file = ca_file.value_or(""),
       .timeout = context.globals().timeout,
       .is_cancelled = [&context] { return context.interrupted(); }},
      kCommandDecodeLimits);
  if (!decoder) return problem(usage_problem("--schema-registry", decoder.error().message));
  return std::move(*decoder);
}

}  // namespace

Answer<RecordSelector> RecordSelector::create(Context& context) {
  CLI_LET(filter, record_filter_of(context.invocation()));
  CLI_LET(decoder, record_decoder_of(context));
  RecordSelector selector(context);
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
        if (!on_match(record)) return true;
      } else if (decoder_ && context_.invocation().has("--group")) {
        CLI_TRY(check_was_searched(record));
      }
    }
    records = records.subspan(count);
  }
  return true;
}

void RecordSelector::finish() {
  if (failures_ <= kWarningsMax) return;
  err_ << fmt::format("warning: {} keys and values were not decoded; -o json has the reasons\n",
                      failures_);
}

void RecordSelector::maybe_warn(const Record& record, std::string_view part,
                                const std::optional<inspect::Decoded>& decoded) {
  if (!decoded || decoded->error.empty() || ++failures_ > kWarningsMax) return;
  err_ << fmt::format("warning: the {} at offset {} of {}/{} was not decoded: {}\n", part,
                      record.offset.value(), record.topic, record.partition.value(),
                      printable(decoded->error));
}

}  // namespace millrace::cli
