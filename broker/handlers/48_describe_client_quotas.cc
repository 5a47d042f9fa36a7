#include "broker/handlers/48_describe_client_quotas.h"

#include <algorithm>

#include "base/ip_address.h"
#include "broker/requests/error_map.h"

namespace millrace::broker {
namespace {

using controller::EntityPart;
using controller::QuotaEntity;
using kafka::DescribeClientQuotasRequest;
using kafka::DescribeClientQuotasResponse;

/// The match types of the request.
constexpr std::int8_t kMatchName = 0;
constexpr std::int8_t kMatchDefault = 1;
constexpr std::int8_t kMatchAny = 2;

/// A condition on one part of an entity.
struct PartFilter {
  EntityPart QuotaEntity::* part;
  std::optional<EntityPart> wanted;  // not set: any name, or the default
};

Result<PartFilter> part_filter_of(const DescribeClientQuotasRequest::ComponentData& component) {
  const auto type = controller::parse_entity_type(component.entity_type);
  // As in Kafka, where plugins may add types.
  if (!type) {
    return fail(
        component.entity_type.empty() ? ErrorCode::kInvalidRequest : ErrorCode::kUnsupportedVersion,
        type.error().message);
  }
  if (component.match_type < kMatchName || component.match_type > kMatchAny ||
      component.match.has_value() != (component.match_type == kMatchName)) {
    return fail(ErrorCode::kInvalidRequest,
                "a filter has match type 0 with a name, or match type 1 or 2 without one");
  }
  if (component.match_type == kMatchAny) return PartFilter{type->part, std::nullopt};
  if (component.match_type == kMatchDefault)
    return PartFilter{type->part, EntityPart::of(std::nullopt)};
  const auto address =
      type->part == &QuotaEntity::ip ? canonical_ip_address(*component.match) : std::nullopt;
  return PartFilter{type->part, EntityPart::of(address.value_or(*component.match))};
}

Result<std::vector<PartFilter>> part_filters_of(const DescribeClientQuotasRequest& request) {
  std::vector<PartFilter> filters;
  const auto has_filter_for = [&](EntityPart QuotaEntity::* part) {
    return std::ranges::count(filters, part, &PartFilter::part) > 0;
  };
  for (const auto& component : request.components) {
    ASSIGN_OR_RETURN(PartFilter filter, part_filter_of(component));
    if (has_filter_for(filter.part))
      return fail(ErrorCode::kInvalidRequest, "the filter names an entity type twice");
    filters.push_back(std::move(filter));
  }
  if (filters.size() > 1 && has_filter_for(&QuotaEntity::ip))
    return fail(ErrorCode::kInvalidRequest, "a filter cannot combine ip with user or client-id");
  for (const controller::EntityType& type : controller::kEntityTypes) {
    if (request.strict && !has_filter_for(type.part)) filters.push_back({type.part, EntityPart()});
  }
  return filters;
}

bool passes_filters(const QuotaEntity& entity, const std::vector<PartFilter>& filters) {
  return std::ranges::all_of(filters, [&](const PartFilter& filter) {
    const EntityPart& part = entity.*filter.part;
    return filter.wanted ? part == *filter.wanted : part.is_present();
  });
}

std::vector<DescribeClientQuotasResponse::EntryData> matching_entries(
    const controller::Quotas& quotas, const std::vector<PartFilter>& filters) {
  std::vector<DescribeClientQuotasResponse::EntryData> entries;
  const QuotaEntity* last = nullptr;
  for (const auto& [id, value] : quotas) {
    if (!passes_filters(id.entity, filters)) continue;
    if (last == nullptr || *last != id.entity) {
      last = &id.entity;
      auto& entry = entries.emplace_back();
      for (const controller::EntityType& type : controller::kEntityTypes) {
        const EntityPart& part = id.entity.*type.part;
        if (!part.is_present()) continue;
        const bool is_named = part.kind == EntityPart::Kind::kNamed;
        entry.entity.push_back(
            {std::string(type.name), is_named ? std::optional(part.name) : std::nullopt, {}});
      }
    }
    entries.back().values.push_back({std::string(name_of(id.key)), value, {}});
  }
  return entries;
}

}  // namespace

void start_describe_client_quotas(HandlerContext& context, Call call,
                                  DescribeClientQuotasRequest request) {
  DescribeClientQuotasResponse response;
  response.entries.reset();
  if (!context.access(call).cluster(Operation::kDescribeConfigs)) {
    response.error_code = kafka::KafkaError::kClusterAuthorizationFailed;
    response.error_message = "not allowed to see quotas; that needs DescribeConfigs on the cluster";
  } else if (const auto filters = part_filters_of(request); !filters) {
    response.error_code = to_kafka(filters.error().code);
    response.error_message = filters.error().message;
  } else {
    response.entries = matching_entries(*context.metadata().image().quotas(), *filters);
  }
  context.reply(call, response);
}

}  // namespace millrace::broker
