#include <fmt/format.h>

#include <cmath>

#include "cli/capacity/prices.h"
#include "cli/commands/commands.h"
#include "cli/commands/node_choice.h"
#include "health/zone_costs.h"
#include "proto/kafka/messages/describe_zone_traffic.h"

namespace millrace::cli {
namespace {

Answer<void> add_traffic_of_node(const ChosenNodes& nodes, NodeId id, ZoneTrafficTables& rates) {
  CLI_LET(node, nodes.client->advertised_node(nodes.cluster, id));
  const std::string address = node->endpoint().text();
  if (!node->has(kafka::ApiKey::kDescribeZoneTraffic)) {
    return problem({ExitCode::kFailed, "UNSUPPORTED_VERSION", address,
                    address + " does not report its traffic between zones",
                    "only Millrace does, from 0.4.0 on"});
  }
  CLI_LET(response, node->ask<kafka::DescribeZoneTrafficResponse>(
                        [](std::int16_t) { return kafka::DescribeZoneTrafficRequest(); }));
  if (response.error_code != kafka::KafkaError::kNone) {
    return problem(refused_by_node(response.error_code, response.error_message.value_or(""),
                                   address, "cannot show the traffic"));
  }
  for (const auto& topic : response.topics)
    rates.topics[topic.name].add(ZoneTraffic::from(topic.bytes_per_second));
  for (const auto& client : response.clients)
    rates.clients[{client.user, client.client_id}].add(ZoneTraffic::from(client.bytes_per_second));
  return {};
}

void add_traffic_rows(ZoneTrafficTables rates, double price, std::size_t limit, Outcome& outcome) {
  const auto add = [&](const char* kind, const std::string& name, const Json& user,
                       const ZoneTraffic& traffic) {
    Json row{{"kind", kind}, {"name", name}, {"user", user}};
    for (const auto& [field, bytes] : health::kZoneTrafficFields)
      row[field] = std::llround(traffic[bytes]);
    row["dollars_per_month"] = health::dollars_per_month(traffic.total(), price);
    row["savings"] = Json::array();
    outcome.items.push_back(std::move(row));
  };
  add("total", "all", nullptr, health::total_traffic(rates));
  for (const auto& [setting, advice, dollars] : health::zone_savings(rates, price)) {
    outcome.items.front()["savings"].push_back(
        {{"setting", setting}, {"advice", advice}, {"dollars_per_month", dollars}});
    outcome.table_footer.push_back(
        fmt::format("To save about ${:.2f} a month: {}", dollars, advice));
  }
  if (rates.topics.erase("") > 0)
    outcome.notes.emplace_back("the total includes topics that this user may not describe");
  for (const auto& [name, traffic] : health::largest_traffic(rates.topics, limit))
    add("topic", name, nullptr, traffic);
  for (const auto& [name, traffic] : health::largest_traffic(rates.clients, limit))
    add("client", name.second, name.first, traffic);
  if (std::max(rates.topics.size(), rates.clients.size()) > limit)
    outcome.table_footer.emplace_back("There are more rows; see --limit");
}

Answer<Outcome> show_zone_traffic(Context& context) {
  CLI_LET(prices, load_prices(context.invocation().text("--prices")));
  CLI_LET(nodes, chosen_nodes(context));
  Outcome outcome;
  outcome.notes = nodes.notes;
  ZoneTrafficTables rates;
  for (const NodeId id : nodes.ids) {
    if (auto added = add_traffic_of_node(nodes, id, rates); !added)
      outcome.errors.push_back(std::move(added).error());
  }
  if (outcome.errors.size() == nodes.ids.size()) return outcome;
  if (rates.topics.empty() && outcome.errors.empty())
    outcome.notes.emplace_back(
        "no records have crossed zones in the last minute; nodes without broker.rack are not "
        "counted");
  const auto limit = static_cast<std::size_t>(context.invocation().integer("--limit").value_or(10));
  add_traffic_rows(std::move(rates), prices.cross_az_gb, limit, outcome);
  return outcome;
}

Shape zone_traffic_shape() {
  Shape shape;
  shape.fields = {
      {"kind", FieldType::kString, "total, topic or client"},
      {"name", FieldType::kString, "the topic or the client id"},
      {"user", FieldType::kString, "of a client", true},
      {"replication_bytes_per_second", FieldType::kInteger, "from leaders to followers"},
      {"produce_bytes_per_second", FieldType::kInteger, "from producers"},
      {"fetch_bytes_per_second", FieldType::kInteger, "to consumers"},
      {"estimated_bytes_per_second", FieldType::kInteger,
       "the part of those that belongs to clients in unknown zones"},
      {"dollars_per_month", FieldType::kNumber, "if the traffic stays as it is"},
      {"savings",
       FieldType::kObjects,
       "of the total; the largest first",
       false,
       {{"setting", FieldType::kString, "what would lower the traffic"},
        {"advice", FieldType::kString, "how to set it"},
        {"dollars_per_month", FieldType::kNumber, "the estimated saving"}}}};
  shape.columns = {{"KIND", "kind"},
                   {"NAME", "name"},
                   {"USER", "user"},
                   {"REPLICATION-B/S", "replication_bytes_per_second"},
                   {"PRODUCE-B/S", "produce_bytes_per_second"},
                   {"FETCH-B/S", "fetch_bytes_per_second"},
                   {"OF-THAT-ESTIMATED", "estimated_bytes_per_second"},
                   {"$/MONTH", "dollars_per_month"}};
  shape.name = "name";
  return shape;
}

}  // namespace

Command capacity_traffic_command() {
  return {
      .path = "capacity traffic",
      .summary = "Show the bytes and dollars that cross zones, and what would save most",
      .details =
          "Shows averages of the last 30 to 60 seconds, by topic and by client. A client without "
          "client.rack and outside the subnets of millrace.client.racks counts as spread evenly "
          "over the zones.",
      .options = {{.names = "--limit",
                   .value = "N",
                   .text = "the most topics, and the most clients",
                   .kind = ValueKind::kInteger,
                   .fallback = "10",
                   .min = 1},
                  {.names = "--prices",
                   .value = "FILE",
                   .text = "prices instead of those of millrace capacity prices"}},
      .shape = zone_traffic_shape(),
      .examples = {{"millrace capacity traffic", "who causes the bill for data transfer"}},
      .answer = or_failed<show_zone_traffic>,
  };
}

}  // namespace millrace::cli
