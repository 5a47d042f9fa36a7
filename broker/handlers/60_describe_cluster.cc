#include "broker/handlers/60_describe_cluster.h"

#include "base/utf8.h"
#include "controller/metadata/broker_flags.h"

namespace millrace::broker {

namespace {

using kafka::DescribeClusterResponse;
using kafka::KafkaError;

constexpr std::int8_t kBrokers = 1;
constexpr std::int8_t kControllers = 2;

void refuse(HandlerContext& context, const Call& call, KafkaError error, std::string message) {
  DescribeClusterResponse response;
  response.error_code = error;
  response.error_message = std::move(message);
  context.reply(call, response);
}

void add_brokers(HandlerContext& context, const Call& call, bool with_fenced,
                 DescribeClusterResponse& response) {
  for (const auto& [id, broker] : context.metadata().image().brokers()) {
    const controller::Endpoint* const endpoint = find_endpoint(broker, call.context.listener);
    if (endpoint == nullptr || (broker.fenced && !with_fenced)) continue;
    auto& row = response.brokers.emplace_back();
    row.broker_id = id;
    row.host = endpoint->host;
    row.port = endpoint->port;
    if (!broker.rack.empty()) row.rack = as_utf8(broker.rack);
    row.is_fenced = broker.fenced;
    row.is_demoted = controller::is_demoted(context.metadata().image(), id);
    row.is_cordoned = controller::is_cordoned(context.metadata().image(), id);
  }
}

}  // namespace

void start_describe_cluster(HandlerContext& context, Call call,
                            kafka::DescribeClusterRequest request) {
  const Access access = context.access(call);
  if (request.endpoint_type == kControllers) {
    refuse(context, call, KafkaError::kMismatchedEndpointType,
           "this is a broker listener; it does not return the endpoints of controllers");
    return;
  }
  if (request.endpoint_type != kBrokers) {
    refuse(context, call, KafkaError::kUnsupportedEndpointType,
           fmt::format("there is no endpoint type {}", request.endpoint_type));
    return;
  }
  DescribeClusterResponse response;
  response.cluster_id = context.metadata().image().full_cluster_id().to_string();
  response.controller_id = context.metadata().controller_for(call.context.listener);
  add_brokers(context, call, request.include_fenced_brokers, response);
  if (request.include_cluster_authorized_operations) {
    response.cluster_authorized_operations =
        access.unaudited().cluster(Operation::kDescribe) ? access.cluster_operations() : 0;
  }
  context.reply(call, response);
}

}  // namespace millrace::broker
