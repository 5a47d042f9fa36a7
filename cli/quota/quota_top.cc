#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cmath>

#include "cli/commands/commands.h"
#include "cli/commands/node_choice.h"
#include "cli/quota/quota_requests.h"
#include "proto/kafka/messages/describe_client_usage.h"

namespace millrace::cli {
namespace {

using DescribedClient = kafka::DescribeClientUsageResponse::DescribedClient;

/// A resource, and its field in the output.
struct UsageField {
  std::string_view quota_key;
  const char* field;
  double resolution;
};
constexpr std::array<UsageField, 4> kUsageFields{{{"producer_byte_rate", "bytes_in", 1},
                                                  {"consumer_byte_rate", "bytes_out", 1},
                                                  {"request_percentage", "request_percent", 100},
                                                  {"controller_mutation_rate", "mutations", 100}}};

struct ClientOnNode {
  NodeId node;
  DescribedClient client;

  [[nodiscard]] double rate(std::string_view key) const {
    const auto usage = std::ranges::find(client.usages, key,
                                         &kafka::DescribeClientUsageResponse::DescribedUsage::key);
    return usage == client.usages.end() ? 0 : usage->rate;
  }
  [[nodiscard]] double throttled() const {
    double sum = 0;
    for (const auto& usage : client.usages) sum += usage.throttled;
    return sum;
  }
};

Answer<std::vector<DescribedClient>> clients_of_node(const ChosenNodes& nodes, NodeId id) {
  CLI_LET(node, nodes.client->advertised_node(nodes.cluster, id));
  if (!node->has(kafka::ApiKey::kDescribeClientUsage)) {
    return problem({ExitCode::kFailed, "UNSUPPORTED_VERSION", node->endpoint().text(),
                    fmt::format("{} does not report what its clients use", node->endpoint().text()),
                    "only Millrace does, from this release on"});
  }
  CLI_LET(response, node->ask<kafka::DescribeClientUsageResponse>([](std::int16_t) {
    return kafka::DescribeClientUsageRequest{INT32_MAX};  // as many as the node reports
  }));
  if (response.error_code == kafka::KafkaError::kNone) return std::move(response.clients);
  return problem(refused_by_node(response.error_code, response.error_message.value_or(""),
                                 node->endpoint().text(), "cannot show the clients"));
}

Json client_usage_json(const ClientOnNode& row) {
  Json json{{"user", row.client.user},
            {"client_id", row.client.client_id},
            {"node_id", row.node.value()}};
  for (const UsageField& each : kUsageFields)
    json[each.field] =
        quota_number(std::round(row.rate(each.quota_key) * each.resolution) / each.resolution);
  Json quotas = Json::array();
  std::vector<std::string> throttled_by;
  for (const auto& usage : row.client.usages) {
    if (usage.quota == 0) continue;
    quotas.push_back(
        {{"key", usage.key}, {"value", quota_number(usage.quota)}, {"rule", usage.rule}});
    if (usage.throttled > 0)
      throttled_by.push_back(
          fmt::format("{}={} of {}", usage.key, quota_number(usage.quota).dump(), usage.rule));
  }
  json["throttled_percent"] = std::llround(std::ceil(100 * row.throttled()));
  json["throttled_by"] =
      throttled_by.empty() ? Json() : Json(fmt::format("{}", fmt::join(throttled_by, "; ")));
  json["quotas"] = std::move(quotas);
  return json;
}

/// Without a field, throttled clients come first, and then those with the largest share of any
/// resource.
void sort_clients(std::vector<ClientOnNode>& rows, const std::string& field) {
  std::map<std::string_view, double> totals;
  for (const UsageField& each : kUsageFields) {
    if (!field.empty() && field != each.field) continue;
    for (const ClientOnNode& row : rows) totals[each.quota_key] += row.rate(each.quota_key);
  }
  std::ranges::sort(rows, {}, [&](const ClientOnNode& row) {
    double importance = 0;
    for (const auto& [key, total] : totals)
      importance = std::max(importance, total > 0 ? row.rate(key) / total : 0);
    if (field.empty() && row.throttled() > 0) importance += 1;
    return std::tuple(-importance, row.node);
  });
}

Answer<Outcome> show_top_clients(Context& context) {
  const Invocation& invocation = context.invocation();
  CLI_LET(nodes, chosen_nodes(context));
  Outcome outcome;
  outcome.notes = nodes.notes;
  std::vector<ClientOnNode> rows;
  for (const NodeId id : nodes.ids) {
    auto clients = clients_of_node(nodes, id);
    if (!clients) {
      outcome.errors.push_back(std::move(clients).error());
      continue;
    }
    for (DescribedClient& client : *clients) rows.push_back({id, std::move(client)});
  }
  if (invocation.has("--throttled"))
    std::erase_if(rows, [](const ClientOnNode& row) { return row.throttled() == 0; });
  sort_clients(rows, invocation.text_or("--sort", ""));
  const auto limit = static_cast<std::size_t>(invocation.integer("--limit").value_or(20));
  for (std::size_t i = 0; i < std::min(limit, rows.size()); ++i)
    outcome.items.push_back(client_usage_json(rows[i]));
  if (rows.size() > limit)
    outcome.table_footer.push_back(fmt::format("{} more rows; see --limit", rows.size() - limit));
  return outcome;
}

Shape client_usage_shape() {
  Shape shape;
  shape.fields = {
      {"user", FieldType::kString, "the client's user; ANONYMOUS without authentication"},
      {"client_id", FieldType::kString, "its client id"},
      {"node_id", FieldType::kInteger, "the node on which it has used this"},
      {"bytes_in", FieldType::kNumber, "bytes of Produce requests per second"},
      {"bytes_out", FieldType::kNumber, "bytes of fetched records per second"},
      {"request_percent", FieldType::kNumber, "request time; 100 is one thread"},
      {"mutations", FieldType::kNumber, "partitions created or deleted per second"},
      {"throttled_percent", FieldType::kInteger,
       "time for which it was throttled; 100 is one connection all the time"},
      {"throttled_by", FieldType::kString, "the quotas that have throttled it", true},
      {"quotas",
       FieldType::kObjects,
       "all quotas that apply to it",
       false,
       {{"key", FieldType::kString, "what is limited"},
        {"value", FieldType::kNumber, "the limit"},
        {"rule", FieldType::kString, "the entity for which the quota is set"}}}};
  shape.columns = {{"USER", "user"},
                   {"CLIENT-ID", "client_id"},
                   {"NODE", "node_id"},
                   {"BYTES-IN/S", "bytes_in"},
                   {"BYTES-OUT/S", "bytes_out"},
                   {"REQUEST-%", "request_percent"},
                   {"MUTATIONS/S", "mutations", true},
                   {"THROTTLED-%", "throttled_percent"},
                   {"THROTTLED-BY", "throttled_by"}};
  shape.name = "client_id";
  return shape;
}

}  // namespace

Command quota_top_command() {
  return {
      .path = "quota top",
      .summary = "Show which clients use most, and which are throttled by which quota",
      .details =
          "Shows each client, a user with a client id, on each node, with its averages of the last "
          "5 to 10 seconds. Throttled clients come first, then those with the largest share of any "
          "resource. Clients without a quota are shown too.",
      .options = {node_option("only the clients of this node"),
                  {.names = "--sort",
                   .value = "FIELD",
                   .text = "sort by one resource",
                   .kind = ValueKind::kChoice,
                   .choices = {"bytes_in", "bytes_out", "request_percent", "mutations"}},
                  {.names = "--throttled",
                   .text = "only throttled clients",
                   .kind = ValueKind::kFlag},
                  {.names = "--limit",
                   .value = "N",
                   .text = "the most rows",
                   .kind = ValueKind::kInteger,
                   .fallback = "20",
                   .min = 1}},
      .shape = client_usage_shape(),
      .examples = {{"millrace quota top", "who loads the cluster"},
                   {"millrace quota top --sort bytes_out --limit 5", "the five largest readers"}},
      .answer = or_failed<show_top_clients>,
  };
}

}  // namespace millrace::cli
