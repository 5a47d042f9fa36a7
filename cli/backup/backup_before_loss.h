#pragma once

#include "cli/commands/config_requests.h"
#include "cli/context.h"

namespace millrace::cli {

/// Whether changing these settings of a topic, or the cluster's defaults for them, may delete
/// records. It assumes the worst of a value that it cannot compare.
bool may_delete_records(const std::vector<DescribedConfig>& current,
                        const std::vector<ConfigChange>& changes);

/// `topics` is empty for all. In a cluster with backups, it warns of the topics that have none.
bool has_backed_up_topic(Context& context, Client& client, const std::vector<std::string>& topics);

/// Makes a backup if one of the topics is backed up; `topics` is empty for all. It prints the
/// backup's time, or a warning if it fails or is not allowed.
void back_up_before_loss(Context& context, Client& client, const std::vector<std::string>& topics);

/// The same if may_delete_records() holds for one of the resources, which are topics or a node.
void back_up_before_changes(Context& context, Client& client,
                            const std::vector<ConfigResource>& resources,
                            const std::vector<ConfigChange>& changes);

}  // namespace millrace::cli
