#include <fmt/format.h>

#include <limits>
#include <ostream>

#include "cli/client/properties.h"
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
#include "cli/text/encoding.h"

namespace millrace::cli {
namespace {

constexpr std::size_t kWriteBytes = 64 * 1024;
// Records are decoded and printed in batches, which end at one of these limits.
constexpr long long kBatchRecordsMax = 1000;
constexpr std::size_t kBatchBytes = kWriteBytes / 2;
constexpr int kQuietMs = 100;

// Records as -o and -f say, gathered into larger writes.
class RecordWriter {
 public:
  RecordWriter(OutputFormat format, RecordFormat text, std::ostream& out)
      : format_(format), text_(std::move(text)), out_(out), shape_(record_shape()) {}

  void write(const Record& record) {
    switch (format_) {
      case OutputFormat::kJson:
        buffer_ += record_json_line(record);
        break;
      case OutputFormat::kYaml:
        buffer_ += "---\n" + yaml_text(Json::parse(record_json_line(record)));
        break;
      case OutputFormat::kTsv:
        write_tsv(record);
        break;
      default:
        text_.append(record, buffer_);
    }
    if (buffer_.size() >= kWriteBytes) flush();
  }
  void flush() {
    if (buffer_.empty()) return;
    out_ << buffer_ << std::flush;
    buffer_.clear();
  }
  [[nodiscard]] bool broken() const { return !out_.good(); }

 private:
  void write_tsv(const Record& record) {
    const auto rows = rows_of(record_json(record), shape_, shape_.columns);
    for (std::size_t i = 0; i < rows[0].size(); ++i) {
      buffer_ += (i == 0 ? "" : "\t") + escape_cell(rows[0][i]);
    }
    buffer_ += "\n";
  }

  OutputFormat format_;
  RecordFormat text_;
  std::ostream& out_;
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
  return RecordWriter(output, std::move(*text), context.io().out);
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
  if (!options.begins_at_end && offset.kind != OffsetSpec::Kind::kStart) {
    return problem(usage_problem("--offset", "with --group, --offset is start or end",
                                 "millrace group seek resets a group to any offset"));
  }
  CLI_TRY(check_topic_is_usable(context, options.topic, {}));
  if (is_login_of_librdkafka(context.globals().properties))
    return join_group(context.globals(), std::move(options));
  CLI_LET(client, context.client());
  CLI_LET(monitor, TopicMonitor::create(*client, options.topic));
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
  const auto& topic = invocation.arguments().front();
  const auto offset = parse_offset_spec(invocation.text_or("--offset", "start"), wall_now());
  if (!offset) return problem(offset.error());
  if ((offset->kind == OffsetSpec::Kind::kAt && limit.offset &&
       limit.offset->value() < offset->value) ||
      (offset->kind == OffsetSpec::Kind::kMoment && limit.time &&
       limit.time->value() < offset->value))
    context.io().err << "warning: --until is before --offset, so the range is empty\n";
  if (invocation.has("--group")) return open_member(context, *offset, limit);
  Consumer::Options options{
      .topic = topic, .offset = *offset, .quick_end = waits_for_ends(invocation), .limit = limit};
  std::vector<long long> partitions;
  for (const auto& text : invocation.all("--partition")) partitions.push_back(std::stoll(text));
  for (const auto partition : partitions) {
    options.partitions.push_back(static_cast<std::int32_t>(partition));
  }
  CLI_TRY(check_topic_is_usable(context, topic, partitions));
  return Consumer::open(context.globals(), std::move(options));
}

std::size_t payload_bytes(const Record& record) {
  std::size_t bytes =
      shown_key(record).value_or("").size() + shown_value(record).value_or("").size();
  for (const auto& [name, value] : record.headers)
    bytes += name.size() + (value ? value->size() : 0);
  return bytes;
}

/// Waits only for the first record. Returns the last event; `batch` is valid after a problem too.
Answer<RecordSource::Event> read_batch(RecordSource& consumer, long long records_max, int wait_ms,
                                       std::vector<Record>& batch) {
  batch.clear();
  for (std::size_t bytes = 0; bytes < kBatchBytes && std::ssize(batch) < records_max;) {
    Record record;
    CLI_LET(event, consumer.next(record, batch.empty() ? wait_ms : 0));
    if (event != RecordSource::Event::kRecord) return event;
    bytes += payload_bytes(record);
    batch.push_back(std::move(record));
  }
  return RecordSource::Event::kRecord;
}

Answer<void> copy_records(Context& context, const ReadLimit& limit, RecordSource& consumer,
                          RecordSelector& selector, RecordWriter& writer) {
  const auto& invocation = context.invocation();
  const bool exit_at_end = invocation.has("--exit-at-end");
  // A group's member commits all that it has read, so it must not read beyond --num.
  const bool reads_ahead = !invocation.has("--group") && !invocation.has("--share-group");
  auto left = invocation.integer("--num").value_or(std::numeric_limits<long long>::max());
  std::vector<Record> batch;
  int wait_ms = 0;
  bool is_due = limit.exits_at_end(wall_now());
  while (!context.interrupted() && !writer.broken()) {
    const auto records_max = reads_ahead ? kBatchRecordsMax : std::min(left, kBatchRecordsMax);
    const auto event = read_batch(consumer, records_max, wait_ms, batch);
    const auto is_done = selector.select(batch, [&](const Record& record) {
      writer.write(record);
      return --left > 0 && !writer.broken();
    });
    writer.flush();
    if (!is_done) return problem(is_done.error());
    if (!*is_done) break;
    if (!writer.broken()) consumer.on_written();
    if (left == 0) break;
    if (!event) return problem(event.error());
    if (*event == RecordSource::Event::kAllAtEnd &&
        (exit_at_end || consumer.is_at_limit() || is_due))
      break;
    if (!is_due && limit.exits_at_end(wall_now())) {
      CLI_TRY(consumer.recheck_ends());
      is_due = true;
    }
    wait_ms = *event == RecordSource::Event::kRecord ? 0 : kQuietMs;
  }
  return {};
}

Answer<void> print_records(Context& context) {
  const auto until = context.invocation().text("--until");
  CLI_LET(limit, until ? parse_read_limit(*until, wall_now()) : ReadLimit());
  CLI_LET(writer, writer_of(context));
  CLI_LET(selector, RecordSelector::create(context));
  CLI_LET(consumer, open_consumer(context, limit));
  const auto done = copy_records(context, limit, *consumer, selector, writer);
  selector.finish();
  return done ? consumer->finish() : done;
}

std::vector<Problem> consume(Context& context) {
  context.catch_interrupt();
  if (const auto done = print_records(context); !done) return {done.error()};
  return {};
}

std::vector<Option> consume_options() {
  return {
      {.names = "--offset",
       .value = "OFFSET",
       .text = "where to begin: start, end, an offset N, -N for the last N records of each "
               "partition, or @TIME, such as @2026-11-20T12:00 (UTC), @-15m or milliseconds",
       .fallback = "start"},
      {.names = "--until",
       .value = "OFFSET",
       .text = "stop each partition before this offset N or @TIME, or at its end. A time in the "
               "future is waited for"},
      {.names = "--key",
       .value = "KEY",
       .text = "print only records with exactly this key; \\xHH stands for a byte"},
      {.names = "--grep",
       .value = "REGEX",
       .text = "print only records with a match of this RE2 expression in the key, the value or a "
               "header; (?i) ignores case"},
      {.names = "-n,--num",
       .value = "N",
       .text = "stop after printing N records",
       .kind = ValueKind::kInteger,
       .min = 1,
       .max = std::numeric_limits<long long>::max()},
      {.names = "-e,--exit-at-end",
       .text = "stop when every partition was read to its end, instead of waiting for more",
       .kind = ValueKind::kFlag},
      {.names = "-p,--partition",
       .value = "N",
       .text = "a partition to read; all without it",
       .kind = ValueKind::kInteger,
       .repeatable = true},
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
      {.names = "--schema-registry",
       .value = "URL",
       .text = "print and search Avro, Protobuf and JSON Schema records as JSON, with the schemas "
               "of this registry. MILLRACE_SCHEMA_REGISTRY_USER_INFO may hold USER:PASSWORD"},
      {.names = "--schema-registry-ca",
       .value = "FILE",
       .text = "PEM file with the CAs of the registry, in place of the system's"},
  };
}

}  // namespace

Command consume_command() {
  return {
      .path = "consume",
      .summary = "Read records to standard output",
      .details =
          "Without --group no offsets are committed; with it, also those of records that --key or "
          "--grep skips. With -o json it prints one object a line; if "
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
