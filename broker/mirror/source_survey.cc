#include "broker/mirror/source_survey.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "base/utf8.h"
#include "broker/mirror/mirror_limits.h"
#include "broker/mirror/mirror_stats.h"
#include "broker/mirror/name_patterns.h"
#include "broker/topic_traits.h"

namespace millrace::broker {

namespace {

constexpr ApiVersionRange kSourceConfigsVersions{1, 4};
constexpr ApiVersionRange kSourceAclsVersions{1, 3};
constexpr std::int8_t kTopicConfigResource = 2;
/// The value of an ACL filter's enum that matches everything.
constexpr std::int8_t kAnyInAclFilter = 1;

kafka::DescribeAclsRequest any_acl_request() {
  return {kAnyInAclFilter, std::nullopt,    kAnyInAclFilter, std::nullopt,
          std::nullopt,    kAnyInAclFilter, kAnyInAclFilter};
}

bool is_read_denied(const kafka::MetadataResponse::MetadataResponseTopic& topic) {
  const std::int32_t allowed = topic.topic_authorized_operations;  // negative or 0: not reported
  return allowed > 0 && (allowed & (1 << static_cast<int>(controller::Operation::kRead))) == 0;
}

/// Returns nothing for an ACL on another kind of resource, or with a value that is unknown here.
std::optional<controller::Acl> copyable_acl(
    const kafka::DescribeAclsResponse::DescribeAclsResource& resource,
    const kafka::DescribeAclsResponse::AclDescription& rule) {
  using controller::Operation;
  using controller::PatternType;
  using controller::Permission;
  using controller::ResourceType;
  const controller::Acl acl{static_cast<ResourceType>(resource.resource_type),
                            static_cast<PatternType>(resource.pattern_type),
                            resource.resource_name,
                            rule.principal,
                            rule.host,
                            static_cast<Operation>(rule.operation),
                            static_cast<Permission>(rule.permission_type)};
  const bool is_copied = acl.resource == ResourceType::kTopic ||
                         acl.resource == ResourceType::kGroup ||
                         acl.resource == ResourceType::kTransactionalId;
  const bool is_known =
      (acl.pattern == PatternType::kLiteral || acl.pattern == PatternType::kPrefixed) &&
      acl.operation >= Operation::kAll && acl.operation <= Operation::kTwoPhaseCommit &&
      (acl.permission == Permission::kAllow || acl.permission == Permission::kDeny);
  return is_copied && is_known ? std::optional(acl) : std::nullopt;
}

}  // namespace

template <class Response, class Handle>
std::function<void(Result<Response>)> SourceSurvey::or_fail(Handle handle) {
  return [this, handle = std::move(handle)](const Result<Response>& response) {
    if (response) return handle(*response);
    result_ = Result<SourceContents>(fail(response.error()));
  };
}

SourceSurvey::SourceSurvey(MirrorContext& context, const std::string& mirror,
                           std::optional<std::string> cluster_id, controller::MirrorSpec spec)
    : metadata_(context.shard.metadata),
      spec_(std::move(spec)),
      client_(context, mirror, std::move(cluster_id)) {
  client_.request_metadata(
      std::nullopt,
      or_fail<kafka::MetadataResponse>([this](const auto& response) { on_topics(response); }));
}

void SourceSurvey::add_problem(const std::string& problem) {
  add_finding(contents_.problems, problem);
}

void SourceSurvey::on_topics(const kafka::MetadataResponse& response) {
  contents_.cluster_id = response.cluster_id.value_or("");
  const NamePatterns wanted(spec_.topics);
  const NamePatterns excluded(spec_.excluded_topics);
  for (const auto& topic : response.topics) {
    const std::string name = topic.name.value_or("");
    // Providers keep topics of their own under such names, so only an exact name selects one.
    const bool is_reserved = name.starts_with("__") && std::ranges::count(spec_.topics, name) == 0;
    if (topic.is_internal || is_internal_topic(name) || is_reserved) continue;
    if (!wanted.matches(name) || excluded.matches(name)) continue;
    if (topic.error_code != kafka::KafkaError::kNone) {
      add_problem(fmt::format("topic '{}': the source responds with {}", name,
                              describe_source_error(topic.error_code)));
    } else if (is_read_denied(topic)) {
      add_problem(fmt::format(
          "topic '{}': the mirror's user may not read it; allow it Read at the source", name));
    } else {
      selected_.push_back(
          {name, topic.topic_id, static_cast<std::int32_t>(topic.partitions.size())});
    }
  }
  std::ranges::sort(selected_, {}, &controller::SourceTopic::name);
  request_settings();
}

void SourceSurvey::request_settings() {
  if (described_ == selected_.size()) return on_topics_described();
  const std::size_t end = std::min(selected_.size(), described_ + kSyncedTopicsPerRequestMax);
  kafka::DescribeConfigsRequest request;
  for (std::size_t i = described_; i < end; ++i) {
    request.resources.push_back({kTopicConfigResource, selected_[i].name, std::nullopt});
  }
  client_.bootstrap().send<kafka::DescribeConfigsResponse>(
      kSourceConfigsVersions, [request = std::move(request)](std::int16_t) { return request; },
      or_fail<kafka::DescribeConfigsResponse>(
          [this, end](const auto& response) { on_settings(response, end); }));
}

/// A topic whose settings are unknown is left out: it might be compacted.
void SourceSurvey::on_settings(const kafka::DescribeConfigsResponse& response, std::size_t end) {
  std::map<std::string, const kafka::DescribeConfigsResponse::DescribeConfigsResult*> by_name;
  for (const auto& result : response.results) by_name[result.resource_name] = &result;
  for (; described_ < end; ++described_) {
    controller::SourceTopic& topic = selected_[described_];
    const auto* const result = by_name[topic.name];
    const kafka::KafkaError error =
        result != nullptr ? result->error_code : kafka::KafkaError::kUnknownTopicOrPartition;
    if (error == kafka::KafkaError::kTopicAuthorizationFailed) {
      add_problem(
          fmt::format("topic '{}': the mirror's user may not read its settings; allow it "
                      "DescribeConfigs at the source",
                      topic.name));
    } else if (error != kafka::KafkaError::kNone) {
      add_problem(fmt::format("topic '{}': the source responds to DescribeConfigs with {}",
                              topic.name, describe_source_error(error)));
    } else {
      topic.configs = settings_.choose(metadata_, *result, contents_.warnings);
      for (const auto& config : result->configs) {
        if (config.name == "remote.storage.enable" && config.value == "true")
          ++contents_.tiered_topics;
      }
      contents_.topics.push_back(std::move(topic));
    }
  }
  request_settings();
}

void SourceSurvey::on_topics_described() {
  if (client_.bootstrap().offers(kafka::ApiKey::kDescribeAcls)) {
    if (spec_.copies_acls) return request_acls();
    if (!spec_.groups.empty()) return check_may_list_groups();
  } else if (spec_.copies_acls) {
    add_problem("ACLs: the source has no DescribeAcls request; leave out --acls");
  }
  result_ = std::move(contents_);
}

/// ListGroups silently leaves out groups unless the user may describe the cluster. DescribeAcls
/// needs the same right, and has an error for it.
void SourceSurvey::check_may_list_groups() {
  kafka::DescribeAclsRequest request = any_acl_request();
  request.principal_filter = "User:millrace-mirror-check";  // keeps the response small
  const auto handle = [this](const kafka::DescribeAclsResponse& response) {
    if (response.error_code == kafka::KafkaError::kClusterAuthorizationFailed) {
      add_problem(
          "groups: the source may hide some from the mirror's user; allow it Describe on the "
          "source cluster");
    }
    result_ = std::move(contents_);
  };
  client_.bootstrap().send<kafka::DescribeAclsResponse>(
      kSourceAclsVersions, [request = std::move(request)](std::int16_t) { return request; },
      or_fail<kafka::DescribeAclsResponse>(handle));
}

void SourceSurvey::request_acls() {
  client_.bootstrap().send<kafka::DescribeAclsResponse>(
      kSourceAclsVersions, [](std::int16_t) { return any_acl_request(); },
      or_fail<kafka::DescribeAclsResponse>([this](const auto& response) { on_acls(response); }));
}

void SourceSurvey::on_acls(const kafka::DescribeAclsResponse& response) {
  if (response.error_code == kafka::KafkaError::kClusterAuthorizationFailed) {
    add_problem(
        "ACLs: the mirror's user may not read them; allow it Describe on the source cluster");
  } else if (response.error_code == kafka::KafkaError::kSecurityDisabled) {
    add_problem("ACLs: the source has no authorizer; leave out --acls");
  } else if (response.error_code != kafka::KafkaError::kNone) {
    add_problem("ACLs: the source responds with " +
                describe_source_error(response.error_code, response.error_message));
  } else {
    std::vector<controller::Acl>& acls = contents_.acls.emplace();
    for (const auto& resource : response.resources) {
      for (const auto& rule : resource.acls) {
        if (auto acl = copyable_acl(resource, rule)) acls.push_back(std::move(*acl));
      }
    }
  }
  result_ = std::move(contents_);
}

}  // namespace millrace::broker
