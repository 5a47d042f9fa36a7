#include "storage/tier/object_names.h"

#include <fmt/format.h>

#include <array>
#include <charconv>

namespace millrace::storage {

namespace {

constexpr std::array<std::pair<TierPart, std::string_view>, 5> kObjectSuffixes{
    {{TierPart::kFooter, "data"},
     {TierPart::kManifest, "manifest"},
     {TierPart::kPage, "page"},
     {TierPart::kOffsetList, "offsets"},
     {TierPart::kTail, "tail"}}};

/// The last part of a name: decimal numbers, a hexadecimal one, and a suffix.
template <std::size_t kCount>
struct NameFields {
  std::array<std::int64_t, kCount> numbers{};
  std::uint64_t random = 0;
  std::string_view suffix;  // empty if the name has another form

  explicit NameFields(std::string_view name) {
    name = name.substr(name.rfind('/') + 1);
    const auto take = [&](auto& number, int base, char separator) {
      const auto [end, error] = std::from_chars(name.begin(), name.end(), number, base);
      const bool fits =
          error == std::errc() && !name.starts_with('-') && end != name.end() && *end == separator;
      name = std::string_view(fits ? end + 1 : name.end(), name.end());
    };
    for (std::int64_t& number : numbers) take(number, 10, '-');
    take(random, 16, '.');
    suffix = name;
  }
};

}  // namespace

std::string store_object_name(const Uuid& store) {
  return std::string(kStoresPrefix) + store.to_string();
}

std::string partition_prefix(const Uuid& store, const TopicPartitionId& id) {
  return fmt::format("{}/{}/{}/", store.to_string(), id.topic_id.to_string(), id.partition.value());
}

std::string shared_prefix(const Uuid& store) {
  return store.to_string() + "/shared/";
}

std::string offset_lists_prefix(const Uuid& store) {
  return store.to_string() + "/offsets/";
}

std::string backups_prefix(const Uuid& store) {
  return store.to_string() + "/backups/";
}

std::string claim_name(const Uuid& store) {
  return backups_prefix(store) + "claim";
}

std::string adoption_name(const Uuid& store) {
  return backups_prefix(store) + "adopted";
}

std::string ObjectNamer::next(TierPart kind, std::int64_t number) const {
  const auto* const found =
      std::ranges::find_if(kObjectSuffixes, [&](const auto& each) { return each.first == kind; });
  CHECK(found != kObjectSuffixes.end());
  return fmt::format("{}{}-{}-{:016x}.{}", prefix, number, round, random.next(), found->second);
}

std::optional<ObjectName> parse_object_name(std::string_view name) {
  const NameFields<2> fields(name);
  for (const auto& [kind, suffix] : kObjectSuffixes) {
    if (suffix == fields.suffix) return ObjectName{kind, fields.numbers[0], fields.numbers[1]};
  }
  return std::nullopt;
}

std::string_view name_of(BackupKind kind) {
  constexpr std::array kNames{"complete", "partial", "deletion"};
  return kNames.at(static_cast<std::size_t>(kind));
}

std::string BackupName::to_string() const {
  return fmt::format("{}{}-{}-{}-{:016x}.{}", backups_prefix(store), time.value(), number.value(),
                     image_end.value(), ticket, name_of(kind));
}

std::optional<BackupName> BackupName::parse(std::string_view name) {
  const NameFields<3> fields(name);
  const auto store = Uuid::parse(name.substr(0, name.find('/')));
  for (const BackupKind kind :
       {BackupKind::kComplete, BackupKind::kPartial, BackupKind::kDeletion}) {
    if (!store || fields.suffix != name_of(kind)) continue;
    const BackupName parsed{*store,
                            TimestampMs(fields.numbers[0]),
                            Offset(fields.numbers[1]),
                            Offset(fields.numbers[2]),
                            fields.random,
                            kind};
    if (parsed.to_string() == name) return parsed;
  }
  return std::nullopt;
}

}  // namespace millrace::storage
