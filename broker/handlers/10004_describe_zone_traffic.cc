#include "broker/handlers/10004_describe_zone_traffic.h"

#include <cmath>

#include "base/utf8.h"
#include "broker/handler_support/simple_controller_request.h"

namespace millrace::broker {
namespace {

std::vector<std::int64_t> rounded_rates(const ZoneTraffic& traffic) {
  std::vector<std::int64_t> rates(traffic.values.size());
  std::ranges::transform(traffic.values, rates.begin(),
                         [](double rate) { return std::llround(rate); });
  return rates;
}

}  // namespace

void start_describe_zone_traffic(HandlerContext& context, Call call,
                                 kafka::DescribeZoneTrafficRequest /*request*/) {
  using Response = kafka::DescribeZoneTrafficResponse;
  const Access access = context.access(call);
  if (!access.cluster(Operation::kDescribeConfigs)) {
    return refuse<Response>(
        context, call, kafka::KafkaError::kClusterAuthorizationFailed,
        "not allowed to see the traffic; that needs DescribeConfigs on the cluster");
  }
  Response response;
  response.error_message.reset();
  ZoneTrafficTables rates;
  if (context.config().zone_traffic) rates = context.config().zone_traffic();
  for (const auto& [name, traffic] : rates.topics)
    response.topics.push_back(
        {access.unaudited().topic(Operation::kDescribe, name) ? name : "", rounded_rates(traffic)});
  for (const auto& [name, traffic] : rates.clients)
    response.clients.push_back({as_utf8(name.first), as_utf8(name.second), rounded_rates(traffic)});
  context.reply(call, response);
}

}  // namespace millrace::broker
