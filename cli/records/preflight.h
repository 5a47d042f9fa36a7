#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/context.h"
#include "cli/records/topic_monitor.h"

namespace millrace::cli {

/// Before librdkafka starts: the topic exists, it has the partitions (all when none are named), and
/// the leaders can be reached at the addresses that they advertise. librdkafka would try these for
/// ever without saying what is wrong. Waits some seconds for another leader where one has just
/// died. Skipped for logins that the own client does not speak.
Answer<void> check_topic_is_usable(Context& context, const std::string& topic,
                                   const std::vector<long long>& partitions);

/// Warns and returns nothing if the own client fails with one of librdkafka's logins.
Answer<std::optional<TopicMonitor>> monitor_of(Context& context, const std::string& topic);
Answer<std::int32_t> count_partitions(Context& context, const std::string& topic);

/// After a produce has timed out: which partition has fewer in-sync replicas than
/// min.insync.replicas. librdkafka retries that refusal and reports only the timeout.
std::optional<std::string> lack_of_replicas(Context& context, const std::string& topic);

}  // namespace millrace::cli
