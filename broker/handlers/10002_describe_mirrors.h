#pragma once

#include "broker/requests/api_entry.h"
#include "proto/kafka/messages/describe_mirrors.h"

namespace millrace::broker {

void start_describe_mirrors(HandlerContext& context, Call call,
                            kafka::DescribeMirrorsRequest request);

}  // namespace millrace::broker
