#include <fmt/format.h>

#include <limits>
#include <ostream>

#include "cli/commands/commands.h"
#include "cli/commands/share_member.h"
#include "cli/context.h"
#include "cli/offline/machine.h"
#include "cli/output/rows.h"
#include "cli/output/table.h"
#include "cli/output/yaml.h"
#include "cli/records/consumer.h"
#include "cli/records/group_member.h"
#include "cli/records/preflight.h"
#include "cli/records/record_format.h"
#include "cli/records/record_json.h"
#include "cli/records/record_selector.h"
#include "cli/records/selection_options.h"
#include "cli/text/encoding.h"
#include "inspect/formats/exact_json.h"

namespace millrace::cli {
namespace {

constexpr std::size_t kWriteBytes = 64 * 1024;
// Records are decoded and printed in batches.
constexpr long long kBatchRecordsMax = 1000;
constexpr int kQuietMs = 100;

// Records as -o and -f say, gathered into larger writes.
class RecordWriter {
 public:
  RecordWriter(OutputFormat format, RecordFormat text, Io& io)
      : format_(format),
        text_(std::move(text)),
        is_text_for_terminal_(io.terminal != nullptr && format == OutputFormat::kTable),
        out_(is_text_for_terminal_ ? *io.terminal : io.out),
        err_(io.err),
        shape_(record_shape()) {}

  void write(const Record& record) {
    switch (format_) {
      case OutputFormat::kJson:
        buffer_ += record_json_line(record);
        break;
      case OutputFormat::kYaml:
        buffer_ +=
            "---\n" +
            yaml_text(inspect::parse_exact_json(record_json_line(record), kJsonDepthMax).value());
        break;
      case OutputFormat::kTsv:
        write_tsv(record);
        break;
      default:
        text_.append(record, buffer_, is_text_for_terminal_);
    }
    if (buffer_.size() >= kWriteBytes) flush();
  }
  void flush() {
    if (buffer_.empty()) return;
    out_ << buffer_ << std::flush;
    buffer_.clear();
  }
  [[nodiscard]] bool broken() const { return !out_.good(); }
  [[nodiscard]] bool prints_headers() const {
    return is_document(format_) || text_.prints_headers();
  }

 private:
  void write_tsv(const Record& record) {
    const Json json = record_json(record);
    if ((json.contains("key_encoding") || json.contains("value_encoding")) &&
        !std::exchange(has_base64_, true)) {
      err_ << fmt::format(
          "warning: binary keys and values are printed as base64, first at offset {} of partition "
          "{}; -o json marks them\n",
          record.offset.value(), record.partition.value());
    }
    const auto rows = rows_of(json, shape_, shape_.columns);
    for (std::size_t i = 0; i < rows[0].size(); ++i) {
      buffer_ += (i == 0 ? "" : "\t") + escape_cell(rows[0][i]);
    }
    buffer_ += "\n";
  }

  OutputFormat format_;
  RecordFormat text_;
  bool is_text_for_terminal_;
  std::ostream& out_;
  std::ostream& err_;
  bool has_base64_ = false;
  Shape shape_;
  std::string buffer_;
};

// -f, or what --key-delimiter makes of it.
Answer<RecordFormat> text_format(const Invocation& invocation) {
  const auto format = invocation.text("--format");
  const auto delimiter = invocation.text("--key-delimiter");
  if (format && delimiter) {
    return problem(usage_problem("--key-delimiter", "--key-delimiter does not go with -f"));
  }
  if (delimiter) {
    std::string literal;
    for (const char c : *delimiter) literal += c == '%' ? std::string("%%") : std::string(1, c);
    return RecordFormat::parse("%k" + literal + "%s\\n");
  }
  return RecordFormat::parse(format.value_or("%s\\n"));
}

Answer<RecordWriter> writer_of(Context& context) {
  const auto& invocation = context.invocation();
  auto text = text_format(invocation);
  if (!text) return problem(std::move(text).error());
  const auto output = context.globals().output;
  if (invocation.has("--format") && output != OutputFormat::kTable) {
    return problem(usage_problem("-f", fmt::format("-f does not go with -o {}", name_of(output))));
  }
  return RecordWriter(output, std::move(*text), context.io());
}

bool waits_for_ends(const Invocation& invocation) {
  return invocation.has("--exit-at-end") || invocation.has("--until");
}

Answer<std::unique_ptr<RecordSource>> open_member(Context& context, const OffsetSpec& offset,
                                                  const ReadLimit& limit) {
  const auto& invocation = context.invocation();
  MemberOptions options{.topic = invocation.arguments().front(),
                        .group = invocation.text_or("--group", ""),
                        .begins_at_end = offset.kind == OffsetSpec::Kind::kEnd,
                        .quick_end = waits_for_ends(invocation),
                        .limit = limit};
  if (options.group.empty()) return problem(usage_problem("--group", "--group needs a name"));
  if (invocation.has("--partition")) {
    return problem(usage_problem(
        "--partition", "--partition does not go with --group: the group assigns partitions"));
  }
  if (limit.scans_to_end) {
    return problem(usage_problem("--scan-to-end", "--scan-to-end does not go with --group",
                                 "the group would lose the records beyond --until"));
  }
  if (!options.begins_at_end && offset.kind != OffsetSpec::Kind::kStart) {
    return problem(usage_problem("--offset", "with --group, --offset is start or end",
                                 "millrace group seek resets a group to any offset"));
  }
  CLI_TRY(check_topic_is_usable(context, options.topic, {}));
  CLI_LET(monitor, monitor_of(context, options.topic));
  return join_group(context.globals(), std::move(options), std::move(monitor));
}

Answer<std::unique_ptr<RecordSource>> open_share_member(Context& context) {
  const auto& invocation = context.invocation();
  ShareMemberOptions options{
      invocation.arguments().front(), invocation.text_or("--share-group", ""),
      invocation.integer("--num").value_or(std::numeric_limits<long long>::max()),
      invocation.has("--exit-at-end"), [&context](const Problem& refusal) {
        context.io().err << "warning: " << printable(refusal.message)
                         << "; they may be printed again\n";
      }};
  if (options.group.empty())
    return problem(usage_problem("--share-group", "--share-group needs a name"));
  for (const char* other : {"--group", "--partition", "--offset"}) {
    if (!invocation.has(other)) continue;
    return problem(usage_problem(
        other, fmt::format("{} does not go with --share-group", other),
        "a new share group starts at its share.auto.offset.reset; millrace group seek resets one"));
  }
  for (const char* other : {"--until", "--key", "--grep"}) {
    if (!invocation.has(other)) continue;
    return problem(usage_problem(
        other, fmt::format("{} does not go with --share-group", other),
        "the group would lose the records that are not printed; search without --share-group"));
  }
  CLI_TRY(check_topic_is_usable(context, options.topic, {}));
  CLI_LET(client, context.client());
  return join_share_group(*client, std::move(options));
}

Answer<std::unique_ptr<RecordSource>> open_consumer(Context& context, const ReadLimit& limit) {
  const auto& invocation = context.invocation();
  if (invocation.has("--share-group")) return open_share_member(context);
  CLI_LET(options, chosen_range(context, limit));
  if (invocation.has("--group")) return open_member(context, options.offset, limit);
  options.quick_end = waits_for_ends(invocation);
  return open_monitored_consumer(context, std::move(options));
}

/// Returns false if an interrupt has ended it.
Answer<bool> copy_records(Context& context, const ReadLimit& limit, RecordSource& consumer,
                          RecordSelector& selector, RecordWriter& writer) {
  const auto& invocation = context.invocation();
  const bool exit_at_end = invocation.has("--exit-at-end");
  // A group's member commits all that it has read, so it must not read beyond --num.
  const bool reads_ahead = !invocation.has("--group") && !invocation.has("--share-group");
  auto left = invocation.integer("--num").value_or(std::numeric_limits<long long>::max());
  std::vector<Record> batch;
  CLI_LET(partition_count, is_document(context.globals().output)
                               ? count_partitions(context, invocation.arguments().front())
                               : 0);
  int wait_ms = 0;
  bool is_due = limit.exits_at_end(wall_now());
  while (!writer.broken()) {
    if (context.interrupted()) return false;
    const auto records_max = reads_ahead ? kBatchRecordsMax : std::min(left, kBatchRecordsMax);
    const auto event = read_batch(consumer, records_max, wait_ms, batch);
    for (Record& record : batch)
      record.partition_count = partition_count =
          std::max(partition_count, record.partition.value() + 1);
    Answer<void> is_printable;
    const auto is_done = selector.select(batch, [&](const Record& record) {
      is_printable = check_whole_headers(record);
      if (!is_printable) return false;
      writer.write(record);
      return --left > 0 && !writer.broken();
    });
    writer.flush();
    CLI_TRY(is_printable);
    if (!is_done) return problem(is_done.error());
    if (!*is_done) return false;
    if (!writer.broken()) consumer.on_written();
    if (left == 0) break;
    if (!event) return problem(event.error());
    if (*event == RecordSource::Event::kAllAtEnd &&
        (exit_at_end || consumer.is_at_limit() || is_due)) {
      consumer.on_ends_reached();
      break;
    }
    if (!is_due && limit.exits_at_end(wall_now())) {
      CLI_TRY(consumer.recheck_ends());
      is_due = true;
    }
    wait_ms = *event == RecordSource::Event::kRecord ? 0 : kQuietMs;
  }
  return true;
}

Answer<void> print_records(Context& context) {
  CLI_LET(limit, chosen_read_limit(context.invocation()));
  CLI_LET(writer, writer_of(context));
  CLI_LET(selector, RecordSelector::create(context, context.invocation().has("--group")
                                                        ? RecordSelector::Skipping::kUnlessRetriable
                                                        : RecordSelector::Skipping::kAll));
  CLI_LET(consumer, open_consumer(context, limit));
  if (writer.prints_headers() || selector.searches_headers()) consumer->detect_partial_headers();
  const auto done = copy_records(context, limit, *consumer, selector, writer);
  selector.finish();
  print_warnings(context, *consumer);
  if (!done) return problem(done.error());
  CLI_TRY(consumer->finish());
  if (*done || !waits_for_ends(context.invocation())) return {};
  return problem({ExitCode::kFailed, "INTERRUPTED", context.invocation().arguments().front(),
                  "reading was interrupted before the end, so the output is incomplete", ""});
}

std::vector<Problem> consume(Context& context) {
  context.catch_interrupt();
  if (const auto done = print_records(context); !done) return {done.error()};
  return {};
}

std::vector<Option> consume_options() {
  std::vector<Option> options = selection_options();
  const std::vector<Option> own = {
      {.names = "-n,--num",
       .value = "N",
       .text = "stop after printing N records",
       .kind = ValueKind::kInteger,
       .min = 1,
       .max = std::numeric_limits<long long>::max()},
      {.names = "-e,--exit-at-end",
       .text = "stop when every partition was read to its end, instead of waiting for more",
       .kind = ValueKind::kFlag},
      {.names = "-g,--group",
       .value = "GROUP",
       .text =
           "read as a member of this consumer group, from its committed offsets, and commit what "
           "was printed. --offset start or end applies to partitions without a committed offset"},
      {.names = "--share-group",
       .value = "GROUP",
       .text = "read as a member of this share group, and accept what was printed"},
      {.names = "-f,--format",
       .value = "FORMAT",
       .text = "output format of a record: %s value (%v too), %S its length, %R the same as 4 "
               "big-endian bytes, %k key, %K its length, %t topic, %p partition, %o offset, %T "
               "timestamp in ms, %h headers, %%, and \\n \\t \\xHH",
       .fallback = "%s\\n"},
      {.names = "--key-delimiter",
       .value = "TEXT",
       .text = "print the key and this text before each value"},
  };
  for (const auto& more :
       {own, registry_options("print and search Avro, Protobuf and JSON Schema records as JSON")})
    options.insert(options.end(), more.begin(), more.end());
  return options;
}

}  // namespace

Command consume_command() {
  return {
      .path = "consume",
      .summary = "Read records to standard output",
      .details =
          "Without --group no offsets are committed; with it, also those of records that --key or "
          "--grep skips. --until waits for a time in the future. With -o json it prints one object "
          "a line; if "
          "reading fails, the last line is a document with `errors`.",
      .argument = {.name = "TOPIC", .text = "topic to read", .min = 1, .max = 1, .is_topic = true},
      .options = consume_options(),
      .shape = record_shape(),
      .examples = {{"millrace consume orders --exit-at-end", "all values, one a line"},
                   {"millrace consume orders --offset -10 -f '%p/%o %k=%s\\n'",
                    "the last ten of each partition, then new records"},
                   {"millrace consume orders --offset @-1h -e -o json | jq .value",
                    "the last hour"},
                   {"millrace consume orders --offset @-2h --until @-1h --grep '(?i)refund'",
                    "search one hour"},
                   {"millrace consume orders --key 4711 -e --schema-registry http://localhost:8081",
                    "the records of one key, decoded"}},
      .stream = consume,
      .refused_formats = {OutputFormat::kWide, OutputFormat::kName},
  };
}

}  // namespace millrace::cli
