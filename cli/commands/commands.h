#pragma once

#include "cli/command.h"

/// Each function returns the table's row of its command.
namespace millrace::cli {

Command topic_create_command();
Command topic_list_command();
Command topic_describe_command();
Command topic_alter_command();
Command topic_delete_command();
Command topic_size_command();
Command topic_offsets_command();
Command topic_delete_records_command();
Command partition_move_command();
Command partition_moves_command();
Command partition_cancel_command();
Command partition_elect_command();
Command produce_command();
Command consume_command();
Command group_list_command();
Command group_describe_command();
Command group_lag_command();
Command group_seek_command();
Command group_delete_command();
Command group_delete_offsets_command();
Command transaction_list_command();
Command transaction_describe_command();
Command transaction_abort_command();
Command cluster_info_command();
Command cluster_health_command();
Command cluster_rebalance_command();
Command node_list_command();
Command node_describe_command();
Command node_can_stop_command();
Command node_drain_command();
Command node_remove_command();
Command node_disks_command();
Command node_log_level_command();
Command config_show_command();
Command config_set_command();
Command config_unset_command();
Command feature_list_command();
Command feature_raise_command();
Command quorum_describe_command();
Command quorum_add_voter_command();
Command quorum_remove_voter_command();
Command quorum_transfer_command();
Command user_create_command();
Command user_list_command();
Command user_passwd_command();
Command user_delete_command();
Command acl_create_command();
Command acl_list_command();
Command acl_delete_command();
Command acl_check_command();
Command completion_command();
Command help_command();
/// Called by the completion scripts.
Command complete_command();
Command storage_random_uuid_command();
Command storage_format_command();
Command storage_info_command();
Command storage_recover_quorum_command();
Command storage_rebuild_sums_command();
Command storage_drop_damaged_command();
Command storage_strays_command();
Command storage_remove_strays_command();
Command metadata_dump_command();
Command tls_init_ca_command();
Command tls_issue_command();
Command metrics_rules_command();
Command metrics_dashboards_command();
Command metrics_scrape_config_command();
Command capacity_plan_command();
Command capacity_prices_command();
Command aws_create_command();
Command aws_shell_command();
Command aws_purge_command();
Command aws_template_command();

}  // namespace millrace::cli
