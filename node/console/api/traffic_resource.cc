
#include "health/zone_costs.h"
#include "node/console/api/resources.h"

namespace millrace::node {
namespace {

Json savings_json(const ZoneTrafficTables& tables) {
  Json savings = Json::array();
  for (const auto& [setting, advice, dollars] :
       health::zone_savings(tables, health::kDollarsPerGbBetweenZones))
    savings.push_back({{"setting", setting}, {"advice", advice}, {"dollars_per_month", dollars}});
  return savings;
}

Json with_traffic(Json row, const ZoneTraffic& traffic) {
  for (const auto& [field, kind] : health::kZoneTrafficFields)
    row[field] = std::llround(traffic[kind]);
  row["dollars_per_month"] =
      health::dollars_per_month(traffic.total(), health::kDollarsPerGbBetweenZones);
  return row;
}

template <class Name, class NameFields>
Json largest_rows(const std::map<Name, ZoneTraffic>& table, NameFields name_fields) {
  Json rows = Json::array();
  for (const auto& [name, traffic] : health::largest_traffic(table, kListItemsDefault))
    rows.push_back(with_traffic(name_fields(name), traffic));
  return rows;
}

}  // namespace

Result<Json> render_traffic(const ApiCall& call) {
  if (!call.query.empty())
    return fail(ErrorCode::kInvalidArgument, "this path takes no parameters");
  ZoneTrafficTables tables;
  for (const auto& [node, collected] : call.reports) {
    if (collected.report) tables.add(collected.report->zone_traffic);
  }
  for (const auto& [name, traffic] : std::exchange(tables.topics, {}))
    tables.topics[call.viewer.may_describe_topic(name) ? name : ""].add(traffic);
  Json body{{"dollars_per_gb", health::kDollarsPerGbBetweenZones},
            {"total", with_traffic(Json::object(), health::total_traffic(tables))},
            {"savings", savings_json(tables)}};
  tables.topics.erase("");
  if (!call.viewer.may_see_clients()) tables.clients.clear();
  body["topics"] =
      largest_rows(tables.topics, [](const std::string& name) { return Json{{"name", name}}; });
  body["clients"] = largest_rows(tables.clients, [](const auto& name) {
    return Json{{"user", name.first}, {"client_id", name.second}};
  });
  return body;
}

}  // namespace millrace::node
