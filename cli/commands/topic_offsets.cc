#include <fmt/format.h>

#include "cli/commands/commands.h"
#include "cli/commands/topic_choice.h"
#include "cli/offline/machine.h"
#include "cli/text/moment.h"

namespace millrace::cli {
namespace {

Answer<Outcome> show_offsets(Context& context) {
  const auto& invocation = context.invocation();
  const std::string at = invocation.text_or("--at", "0");
  CLI_LET(moment, parse_moment(std::string_view(at).substr(at.starts_with('@') ? 1 : 0), wall_now(),
                               "--at"));
  CLI_LET(client, context.client());
  CLI_LET(metadata, named_topics(*client, invocation.arguments()));
  CLI_LET(partitions, named_partitions(invocation, metadata.topics));
  CLI_LET(starts, offsets_at(*client, partitions, {OffsetSpec::Kind::kStart}));
  const bool by_time = invocation.has("--at");
  CLI_LET(found, by_time
                     ? offsets_at(*client, partitions, {OffsetSpec::Kind::kMoment, moment.value()})
                     : Answer<GroupOffsets>(starts));
  CLI_LET(ends, offsets_at(*client, partitions, {OffsetSpec::Kind::kEnd}));
  Outcome outcome;
  if (by_time)
    outcome.table_footer.push_back("AT is the first offset from " + moment_text(moment) + " on");
  for (const auto& id : partitions) {
    if (!starts.contains(id) || !ends.contains(id) || !found.contains(id)) {
      outcome.errors.push_back(no_offsets_of(id));
      continue;
    }
    outcome.items.push_back(
        {{"topic", id.first},
         {"partition", id.second.value()},
         {"log_start", starts[id].value()},
         {"log_end", ends[id].value()},
         {"offset", by_time && found[id] != kNoOffset ? Json(found[id].value()) : Json()}});
  }
  return outcome;
}

}  // namespace

Command topic_offsets_command() {
  return {
      .path = "topic offsets",
      .summary = "Show where partitions start and end, and the offset at a time",
      .details = "The end is the offset after the last record that consumers may read.",
      .argument = {.name = "NAME",
                   .text = "topics to show; all if omitted",
                   .max = -1,
                   .is_topic = true},
      .options = {regex_option(),
                  partitions_option(),
                  {.names = "--at",
                   .value = "TIME",
                   .text = "also the first offset from this time on: 2026-01-31T08:00 (UTC), "
                           "milliseconds since 1970, or -15m"}},
      .shape = {.fields = {{"topic", FieldType::kString, "topic"},
                           {"partition", FieldType::kInteger, "partition"},
                           {"log_start", FieldType::kInteger, "oldest offset that is kept"},
                           {"log_end", FieldType::kInteger, "end of what consumers may read"},
                           {"offset", FieldType::kInteger,
                            "first offset at or after --at; null when all records are older",
                            true}},
                .columns = {{"TOPIC", "topic"},
                            {"PARTITION", "partition"},
                            {"START", "log_start"},
                            {"END", "log_end"},
                            {"AT", "offset"}},
                .name = "topic"},
      .examples = {{"millrace topic offsets orders", "starts and ends"},
                   {"millrace topic offsets orders --at -1h", "where the last hour begins"}},
      .answer = with_patterns<or_failed<show_offsets>>,
  };
}

}  // namespace millrace::cli
