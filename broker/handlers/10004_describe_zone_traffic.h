#pragma once

#include "broker/requests/api_entry.h"
#include "proto/kafka/messages/describe_zone_traffic.h"

namespace millrace::broker {

void start_describe_zone_traffic(HandlerContext& context, Call call,
                                 kafka::DescribeZoneTrafficRequest request);

}  // namespace millrace::broker
