#include <absl/strings/numbers.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <limits>
#include <ostream>

#include "cli/commands/commands.h"
#include "cli/commands/partition_choice.h"
#include "cli/local_problem.h"
#include "cli/offline/machine.h"
#include "cli/offline/segment_checksums.h"
#include "cli/offline/segment_reader.h"
#include "cli/records/batch_records.h"
#include "cli/records/record_json.h"
#include "cli/text/moment.h"
#include "proto/kafka/records/transaction_marker.h"
#include "storage/posix/posix_file_system.h"

namespace millrace::cli {
namespace {

/// Further corrupt batches are only marked in the output.
constexpr std::size_t kDumpProblemsMax = 10;

Answer<std::filesystem::path> dumped_path(const Invocation& invocation) {
  const auto& arguments = invocation.arguments();
  if (arguments.size() == 1) {
    if (invocation.has("--config") || invocation.has("--log-dir"))
      return problem(usage_problem("PARTITION", "PARTITION is missing", "write TOPIC PARTITION"));
    return std::filesystem::path(arguments[0]);
  }
  CLI_LET(index, parse_partition(arguments[1]));
  CLI_LET(directory, chosen_directory(invocation, *storage::make_posix_file_system()));
  return std::filesystem::path(directory.path) / fmt::format("{}-{}", arguments[0], index.value());
}

/// Negative if the name is not that of a segment.
std::int64_t base_offset_of(const std::filesystem::path& file) {
  std::int64_t offset = -1;
  return file.extension() == ".log" && absl::SimpleAtoi(file.stem().string(), &offset) ? offset
                                                                                       : -1;
}

Answer<std::vector<std::filesystem::path>> dumped_segments(const std::filesystem::path& path) {
  std::error_code error;
  if (std::filesystem::is_regular_file(path, error)) {
    if (path.filename().string().find(".log") != std::string::npos) return std::vector{path};
    return problem(usage_problem("PATH", path.string() + " is not a .log file",
                                 "name a segment, or its partition's directory"));
  }
  std::vector<std::filesystem::path> files;
  for (std::filesystem::directory_iterator each(path, error), end; !error && each != end;
       each.increment(error)) {
    if (base_offset_of(each->path()) >= 0) files.push_back(each->path());
  }
  std::ranges::sort(files, {}, base_offset_of);
  std::error_code ignored;
  if (!error && (!files.empty() || std::filesystem::exists(path / "partition.metadata", ignored)))
    return files;
  return problem({ExitCode::kFailed, "NOT_FOUND", path.string(),
                  fmt::format("cannot read {}: {}", path.string(),
                              error ? error.message() : "it is not a partition's directory"),
                  "millrace topic describe names the nodes that have a partition"});
}

Json dumped_batch_json(const kafka::BatchView& batch, const std::string& file,
                       std::uint64_t position) {
  constexpr std::array kCodecs{"none", "gzip",    "snappy",  "lz4",
                               "zstd", "unknown", "unknown", "unknown"};
  const kafka::BatchHeader& header = batch.header;
  const auto if_set = [](auto number) {
    return number.value() < 0 ? Json() : Json(number.value());
  };
  const auto marker = header.is_control() ? kafka::read_marker(header, batch.bytes) : std::nullopt;
  return {{"file", file},
          {"position", position},
          {"bytes", batch.bytes.size()},
          {"first_offset", header.base_offset.value()},
          {"last_offset", header.last_offset().value()},
          {"kind", marker                      ? (marker->is_commit ? "commit" : "abort")
                   : header.is_control()       ? "control"
                   : header.is_transactional() ? "transactional"
                                               : "data"},
          {"record_count", header.record_count},
          {"leader_epoch", header.leader_epoch.value()},
          {"producer_id", if_set(header.producer_id)},
          {"producer_epoch", if_set(header.producer_epoch)},
          {"first_sequence", if_set(header.base_sequence)},
          {"compression", kCodecs.at(header.compression_id())},
          {"max_timestamp", if_set(header.max_timestamp)},
          {"error", nullptr},
          {"records", Json::array()}};
}

std::string dumped_fields_text(const Json& object) {
  std::string text;
  for (const auto& [name, value] : object.items()) {
    if (value.is_null() ? name != "key" && name != "value"
                        : name == "file" || name == "records" || value == Json::array())
      continue;
    const bool is_word = name == "kind" || name == "compression" || name.ends_with("encoding");
    const bool is_time = name.ends_with("timestamp") && value >= 0;
    text += fmt::format(" {}={}", name,
                        is_time   ? moment_text(TimestampMs(value.get<std::int64_t>()))
                        : is_word ? value.get<std::string>()
                                  : value.dump());
  }
  return text;
}

class StorageDump {
 public:
  explicit StorageDump(Context& context)
      : context_(context),
        from_(context.invocation().integer("--from").value_or(0)),
        until_(context.invocation().integer("--until").value_or(INT64_MAX)) {}

  std::vector<Problem> run(const std::vector<std::filesystem::path>& files) {
    if (files.empty()) return {};
    const auto id = partition_of_segment(files.front());
    if (!id) report(local_problem(id.error(), files.front().string()));
    id_ = id.value_or(std::nullopt);
    for (std::size_t i = 0; i < files.size() && Offset(base_offset_of(files[i])) < until_; ++i) {
      const std::optional<Offset> next =
          i + 1 < files.size() ? std::optional(Offset(base_offset_of(files[i + 1]))) : std::nullopt;
      if (next && *next <= from_) continue;
      const std::optional<Offset> end = dump_segment(files[i].string());
      if (end && next) check_continuity(files[i].string(), *end, *next);
    }
    if (unchecked_batches_ > 0)
      context_.io().err << fmt::format(
          "warning: no .sum file confirms the offsets of {} of the batches; that is normal for a "
          "running or crashed node, and outside a directory named TOPIC-PARTITION\n",
          unchecked_batches_);
    return std::move(problems_);
  }

 private:
  /// Returns the segment's end offset, unless the dump has stopped before it.
  std::optional<Offset> dump_segment(const std::string& file) {
    auto checksums = id_ ? SegmentChecksums::read(file, *id_) : SegmentChecksums();
    if (!checksums) report(local_problem(checksums.error(), file));
    checksums_ = std::move(checksums).value_or(SegmentChecksums());
    has_seen_checksums_ = has_seen_checksums_ || !checksums_.is_empty();
    auto reader = SegmentReader::open(file);
    if (!reader) {
      Problem unreadable = local_problem(reader.error(), file);
      if (std::error_code ignored; !std::filesystem::exists(file, ignored))
        unreadable.hint = "a running node has just compacted or deleted it; dump again";
      report(std::move(unreadable));
      return std::nullopt;
    }
    if (!is_json()) context_.io().out << file << "\n";
    return dump_batches(*reader, file);
  }

  std::optional<Offset> dump_batches(SegmentReader& reader, const std::string& file) {
    for (Offset end(base_offset_of(file)); context_.io().out.good();) {
      const auto batch = reader.next();
      if (!batch) {
        report(file, reader.position(), batch.error().message,
               "the rest of this file is not shown; a running node may be writing there");
        break;
      }
      if (!*batch) {
        if (end >= until_ || !checksums_.reaches_beyond(reader.position())) return end;
        report(file, reader.position(), "the file ends, but its .sum file has further batches",
               "they are lost, unless the .sum file is corrupt or a running node has just "
               "truncated the log; millrace storage drop-damaged checks a stopped node's log");
        break;
      }
      if (const Offset first = (*batch)->header.base_offset; first < end) {
        report(file, reader.position(),
               fmt::format("a batch begins at offset {}, before {}", first.value(), end.value()),
               "its offset or that of the previous batch is corrupt; the CRC does not cover it");
      }
      end = (*batch)->header.end_offset();
      if (end > from_ && (*batch)->header.base_offset < until_)
        dump_batch(**batch, file, reader.position());
    }
    return std::nullopt;
  }

  /// Kafka's compaction leaves gaps between segments. Millrace's does not.
  void check_continuity(const std::string& file, Offset end, Offset next) {
    if (end == next || (end < next && (!has_seen_checksums_ || end >= until_))) return;
    report({ExitCode::kFailed, "CORRUPT", file,
            fmt::format("{} ends at offset {}, but the next segment begins at {}", file,
                        end.value(), next.value()),
            "if a running node has just compacted the log, dump again; millrace storage "
            "drop-damaged checks a stopped node's log"});
  }

  void dump_batch(const kafka::BatchView& batch, const std::string& file, std::uint64_t position) {
    Json item = dumped_batch_json(batch, file, position);
    Status read;
    if (!kafka::batch_crc_holds(batch.header, batch.bytes)) {
      read = fail(ErrorCode::kCorrupt, "the batch does not match its CRC");
    } else if (!batch.header.is_control() && !context_.invocation().has("--batches-only")) {
      read = visit_records(batch, [&](const kafka::RecordView& record) {
        if (record.offset < from_ || record.offset >= until_) return;
        Json& json = item["records"].emplace_back(record_json(copy_of("", {}, record)));
        for (const char* name : {"topic", "partition"}) json.erase(name);
      });
    }
    const char* hint =
        "a running node repairs it from another replica; without one, millrace storage "
        "drop-damaged removes such batches";
    const auto verdict = checksums_.check(batch.bytes, position);
    if (verdict == SegmentChecksums::Verdict::kUnknown) ++unchecked_batches_;
    if (read && verdict == SegmentChecksums::Verdict::kDiffers) {
      read = fail(ErrorCode::kCorrupt, "the batch does not match its checksum in the .sum file");
      hint =
          "its offset, its epoch or the .sum file is corrupt, a batch before it is missing, or the "
          "directory has another partition's number; millrace storage drop-damaged checks a "
          "stopped node's log";
    }
    if (!read) {
      item["error"] = read.error().message;
      report(file, position, read.error().message, hint);
    }
    std::ostream& out = context_.io().out;
    if (is_json()) {
      out << item.dump(-1, ' ', false, Json::error_handler_t::replace) << "\n";
      return;
    }
    out << "batch" << dumped_fields_text(item) << "\n";
    for (const Json& record : item["records"]) out << " " << dumped_fields_text(record) << "\n";
  }

  void report(const std::string& file, std::uint64_t position, const std::string& what,
              const char* hint) {
    report({ExitCode::kFailed, "CORRUPT", file,
            fmt::format("{}, at byte {}: {}", file, position, what), hint});
  }
  void report(Problem found) {
    if (problems_.size() < kDumpProblemsMax) problems_.push_back(std::move(found));
  }
  [[nodiscard]] bool is_json() const { return context_.globals().output == OutputFormat::kJson; }

  Context& context_;
  const Offset from_;
  const Offset until_;
  std::optional<TopicPartitionId> id_;
  SegmentChecksums checksums_;  // of the segment that is being dumped
  bool has_seen_checksums_ = false;
  std::int64_t unchecked_batches_ = 0;
  std::vector<Problem> problems_;
};

std::vector<Problem> dump_partition(Context& context) {
  const Invocation& invocation = context.invocation();
  if (invocation.integer("--from").value_or(0) > invocation.integer("--until").value_or(INT64_MAX))
    return {usage_problem("--until", "--until is before --from", "exchange the two offsets")};
  const auto path = dumped_path(invocation);
  const auto files = path ? dumped_segments(*path) : problem(path.error());
  return files ? StorageDump(context).run(*files) : std::vector{files.error()};
}

Shape dumped_batch_shape() {
  using enum FieldType;
  std::vector<Field> record = record_shape().fields;
  std::erase_if(record, [](const Field& each) {
    return each.name == "topic" || each.name.starts_with("partition");
  });
  return {.fields = {{"file", kString, "the segment"},
                     {"position", kInteger, "of the batch in that file"},
                     {"bytes", kInteger, "its size"},
                     {"first_offset", kInteger, "of the batch"},
                     {"last_offset", kInteger, "of the batch"},
                     {"kind", kString, "data, transactional, commit, abort or control"},
                     {"record_count", kInteger, "after compaction, fewer than its offsets"},
                     {"leader_epoch", kInteger, "in which it was appended"},
                     {"producer_id", kInteger, "of an idempotent producer", true},
                     {"producer_epoch", kInteger, "of that producer", true},
                     {"first_sequence", kInteger, "of that producer", true},
                     {"compression", kString, "the codec"},
                     {"max_timestamp", kInteger, "milliseconds since 1970", true},
                     {"error", kString, "why its records cannot be read", true},
                     {"records", kObjects, "as consume prints them", false, record}},
          .columns = {{"FIRST_OFFSET", "first_offset"}},
          .name = "first_offset"};
}

}  // namespace

Command storage_dump_command() {
  auto options = directory_options();
  for (const auto& [name, text] :
       {std::pair{"--from", "begin at this offset"}, {"--until", "stop before this offset"}})
    options.push_back({.names = name,
                       .value = "OFFSET",
                       .text = text,
                       .kind = ValueKind::kInteger,
                       .max = std::numeric_limits<long long>::max()});
  options.push_back(
      {.names = "--batches-only", .text = "leave the records out", .kind = ValueKind::kFlag});
  return {
      .path = "storage dump",
      .summary = "Show the batches and records in a partition's files",
      .details =
          "Changes nothing, and also works beside a running node or on a copy. It shows what the "
          "segments hold: also aborted and uncommitted records, "
          "but not those that are only in the bucket or, after a crash, only in the journal. It "
          "reports corruption, continues "
          "where it can, and then exits with 1. With -o json it prints one batch a line.",
      .argument = {.name = "TOPIC PARTITION",
                   .text = "the partition; or only the path of its directory or of a .log file",
                   .min = 1,
                   .max = 2},
      .options = std::move(options),
      .shape = dumped_batch_shape(),
      .examples = {{"millrace storage dump orders 0 -c node.properties --from 1200 --until 1210",
                    "ten offsets"},
                   {"millrace storage dump /data/orders-0 --batches-only",
                    "producers, sequences and transaction markers"}},
      .stream = dump_partition,
      .refused_formats = {OutputFormat::kWide, OutputFormat::kYaml, OutputFormat::kName,
                          OutputFormat::kTsv, OutputFormat::kTsvHeader},
  };
}

}  // namespace millrace::cli
