#include "broker/groups/consumer/topic_catalog.h"

#include <fmt/format.h>
#include <re2/re2.h>

#include <algorithm>
#include <utility>

#include "broker/planted.h"

namespace millrace::broker {

namespace {

/// Parsing a Unicode class takes up to half a millisecond, regardless of the memory limit.
constexpr std::size_t kUnicodeClassesMax = 4;

std::size_t unicode_classes_in(const std::string& pattern) {
  std::size_t count = 0;
  for (std::size_t i = 1; i < pattern.size(); ++i)
    count += pattern[i - 1] == '\\' && (pattern[i] == 'p' || pattern[i] == 'P') ? 1 : 0;
  return count;
}

std::shared_ptr<const RE2> compile_pattern(const std::string& pattern) {
  RE2::Options options(RE2::Quiet);
  options.set_encoding(RE2::Options::EncodingLatin1);  // topic names are ASCII
  options.set_max_mem(kPatternMemoryMax);
  return std::make_shared<const RE2>(pattern, options);
}

}  // namespace

std::optional<std::string> validate_pattern(const std::string& pattern) {
  if (pattern.size() > kPatternBytesMax)
    return fmt::format("the subscription's pattern has {} bytes, more than {}", pattern.size(),
                       kPatternBytesMax);
  if (unicode_classes_in(pattern) > kUnicodeClassesMax) {
    return fmt::format(
        "the subscription's pattern has more than {} Unicode classes; topic names are ASCII, so "
        "write [a-z] or \\w",
        kUnicodeClassesMax);
  }
  const auto compiled = compile_pattern(pattern);
  if (compiled->ok()) return std::nullopt;
  constexpr std::size_t kReasonBytesMax = 200;  // RE2 quotes the pattern
  const bool is_short = compiled->error().size() <= kReasonBytesMax;
  return fmt::format(
      "the subscription's pattern is not valid in RE2 syntax: {}",
      is_short ? compiled->error() : compiled->error().substr(0, compiled->error().find(':')));
}

void TopicCatalog::on_image(controller::ImagePtr image, bool has_deleted_topics) {
  if (image_ == nullptr || has_deleted_topics || image->topic_count() != image_->topic_count() ||
      image->acls() != image_->acls() || image->version_level() != image_->version_level())
    ++version_;
  image_ = std::move(image);
}

bool TopicCatalog::may_describe(const RequestContext& client, std::string_view topic) const {
  return authorizer_ == nullptr ||
         authorizer_->decide(client, Operation::kDescribe, ResourceType::kTopic, topic).is_allowed;
}

PatternSearch TopicCatalog::begin_search(const std::string& pattern, RequestContext member) {
  constexpr std::int64_t kWorkToListTopic = 30;
  work_left_ -= kWorkToListTopic * static_cast<std::int64_t>(image_->topic_count());
  return {compile_pattern(pattern), std::move(member), image_, image_->topics(), 0, {}};
}

bool TopicCatalog::advance(PatternSearch& search) {
  const std::int64_t instructions = std::max(1, search.pattern->ProgramSize());
  for (; search.next < search.topics.size() && work_left_ > 0; ++search.next) {
    const std::string& name = search.topics[search.next]->name;
    work_left_ -= instructions * static_cast<std::int64_t>(name.size());
    if (!RE2::FullMatch(name, *search.pattern)) continue;
    if (may_describe(search.member, name)) search.matches.push_back(name);
  }
  return search.next == search.topics.size();
}

bool TopicCatalog::is_restoring(const std::string& name) const {
  if (!image_ || image_->backups().restores().empty() || planted(Bug::kOpenedBeforeOffsets))
    return false;
  const controller::Topic* const topic = image_->topic(name);
  return topic != nullptr && image_->backups().is_restoring(topic->id);
}

}  // namespace millrace::broker
