#include "inspect/record_decoder.h"

#include <fmt/format.h>

#include <set>

namespace millrace::inspect {
namespace {

void set_outcome(Decoded& decoded, Result<std::string> json) {
  if (json) {
    decoded.json = std::move(*json);
  } else {
    decoded.error = fmt::format("schema {}: {}", decoded.schema_id, json.error().message);
  }
}

/// The keys and values of some records that go to the child.
struct JobList {
  struct Target {
    Decoded* decoded;
    std::size_t record_index;
  };

  void add(const std::optional<std::string>& bytes, std::optional<Decoded>& decoded) {
    const auto id = bytes ? schema_id_of(*bytes) : std::nullopt;
    if (!id) return;
    decoded = Decoded{*id};
    if (bytes->size() > input_bytes_max) {
      return set_outcome(*decoded, fail(ErrorCode::kLimitReached,
                                        fmt::format("{} bytes exceed the decoder's limit of {}",
                                                    bytes->size(), input_bytes_max)));
    }
    const auto schema = registry.find(*id);
    decoded->is_retriable = !schema && schema.error().code != ErrorCode::kNotFound;
    if (!schema) return set_outcome(*decoded, fail(schema.error()));
    decoded->type = (*schema)->type;
    if (schemas.insert(schema->get()).second) schema_bytes += (*schema)->size_bytes();
    jobs.push_back({*id, *schema, std::string_view(*bytes).substr(kSchemaPrefixBytes)});
    targets.push_back({&*decoded, record_count});
  }

  SchemaRegistry& registry;
  std::size_t input_bytes_max;
  std::size_t record_count = 0;
  std::vector<DecodeJob> jobs{};
  std::vector<Target> targets{};  // one for each job
  std::set<const Schema*> schemas{};
  std::size_t schema_bytes = 0;  // which the jobs keep in memory, even if the cache evicts them
};

}  // namespace

Result<std::unique_ptr<RecordDecoder>> RecordDecoder::create(RegistryOptions registry,
                                                             DecodeLimits limits) {
  DecoderClient::Options child{limits, registry.is_cancelled};
  ASSIGN_OR_RETURN(SchemaRegistry client, SchemaRegistry::create(std::move(registry)));
  return std::make_unique<RecordDecoder>(std::move(client), std::move(child));
}

std::size_t RecordDecoder::decode(std::span<Record> records, SchemaRegistry::Time deadline) {
  const auto is_late = [deadline] { return std::chrono::steady_clock::now() >= deadline; };
  JobList list{registry_, child_.limits().input_bytes_max};
  for (Record& record : records) {
    list.add(record.key, record.decoded_key);
    list.add(record.value, record.decoded_value);
    ++list.record_count;
    if (list.schema_bytes >= kSchemaBytesMax || is_late()) break;
  }
  auto next = list.targets.begin();
  std::size_t json_bytes = 0;
  child_.run(list.jobs, [&](Result<std::string> json) {
    const JobList::Target target = *next++;
    target.decoded->is_retriable = !json && json.error().code != ErrorCode::kInvalidRecord;
    set_outcome(*target.decoded, std::move(json));
    json_bytes += target.decoded->json.size();
    if (next != list.targets.end() && next->record_index == target.record_index) return true;
    return json_bytes < child_.limits().json_bytes_max && !is_late();
  });
  const std::size_t done = next == list.targets.end() ? list.record_count : next->record_index;
  for (Record& record : records.subspan(done, list.record_count - done))
    record.decoded_key = record.decoded_value = std::nullopt;
  return done;
}

}  // namespace millrace::inspect
