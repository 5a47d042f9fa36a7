#include "node/console/health_monitor.h"

#include <algorithm>

#include "base/ip_address.h"
#include "broker/topic_traits.h"
#include "health/causes.h"
#include "health/image_snapshot.h"
#include "health/node_reports.h"
#include "node/console/topic_changes.h"

namespace millrace::node {
namespace {

std::vector<health::NetworkAcl> unenforced_acls_in(const controller::MetadataImage& image) {
  std::vector<health::NetworkAcl> acls;
  if (image.version_level() >= controller::kAclNetworksVersion) return acls;
  for (const controller::Acl& acl : *image.acls()) {
    if (parse_ip_network(acl.host)) acls.push_back({acl.host, controller::describe(acl)});
  }
  return acls;
}

health::BackupState backup_state_of(const controller::MetadataImage& image, TimestampMs now) {
  const controller::BackupStatus& status = image.backups().status();
  if (status == controller::BackupStatus()) return {};
  health::BackupState state{status.age_ms(status.complete_time, now), status.interval_ms};
  for (const controller::Topic* topic : image.topics()) {
    if (!topic->is_backed_up() && !broker::is_internal_topic(topic->name))
      state.topics_without_backup.push_back(topic->name);
    if (image.backups().is_restoring(topic->id)) state.restoring_topics.push_back(topic->name);
  }
  return state;
}

std::optional<health::MaintenanceState> maintenance_state_of(const controller::MetadataImage& image,
                                                             TimestampMs now) {
  const auto& turn = image.subject<controller::MaintenanceImage>().turn;
  if (!turn) return std::nullopt;
  return {{turn->node, std::max<std::int64_t>(0, now - turn->since), turn->reason}};
}

}  // namespace

const health::HealthReport& HealthMonitor::evaluate(const ClusterView& view,
                                                    const CollectedReports& summaries,
                                                    MonotonicTime now, TimestampMs wall_now) {
  if (image_ != view.image) {
    const controller::ImagePtr previous = std::exchange(image_, view.image);
    snapshot_.brokers = health::brokers_of_image(*image_);
    apply_topic_changes(image_->topics_changed_since(*previous), health::topic_state_of,
                        snapshot_.topics);
    snapshot_.unenforced_acls = unenforced_acls_in(*image_);
    evaluated_.reset();
  }
  set_quorum(view, summaries);
  set_node_reports(summaries);
  Fingerprint current = fingerprint(summaries);
  if (evaluated_ == current && now - evaluated_at_ < kResultAgeMax) return result_;
  evaluated_ = std::move(current);
  evaluated_at_ = now;
  snapshot_.backups = backup_state_of(*image_, wall_now);
  snapshot_.maintenance = maintenance_state_of(*image_, wall_now);
  result_ = health::evaluate_health(snapshot_);
  result_.reasons = health::merge_by_cause(result_.reasons);
  return result_;
}

void HealthMonitor::set_quorum(const ClusterView& view, const CollectedReports& summaries) {
  const auto leader = summaries.find(view.quorum_leader);
  const std::span<const VoterContact> contacts = leader != summaries.end() && leader->second.report
                                                     ? leader->second.report->summary.voters
                                                     : std::span<const VoterContact>();
  snapshot_.quorum = {view.quorum_leader, {}, !contacts.empty()};
  for (const NodeId node : view.voters) {
    health::QuorumReplica voter{node, node == view.quorum_leader ? "leader" : "voter"};
    if (const auto contact = std::ranges::find(contacts, node, &VoterContact::node);
        contact != contacts.end()) {
      voter.log_end_offset = contact->log_end_offset;
      voter.last_fetch_ms_ago = contact->last_fetch_ms_ago;
    } else {
      snapshot_.quorum.has_fetch_times = false;  // the report is older than the voter
    }
    snapshot_.quorum.voters.push_back(std::move(voter));
  }
}

void HealthMonitor::set_node_reports(const CollectedReports& summaries) {
  health::remove_node_reports(snapshot_);
  for (const auto& [node, collected] : summaries) {
    if (collected.is_unreachable)
      health::add_unreachable_node(node, collected.problem + "; see its log and /readyz",
                                   snapshot_);
    if (collected.report) health::add_node_report(node, collected.report->summary, snapshot_);
  }
}

HealthMonitor::Fingerprint HealthMonitor::fingerprint(const CollectedReports& summaries) const {
  Fingerprint print{snapshot_.quorum.leader, {}, snapshot_.conditions, snapshot_.unreachable};
  for (const auto& [node, collected] : summaries) {
    if (!collected.report) continue;
    for (const ReplicaReport& replica : collected.report->summary.faulty_replicas)
      print.faults.emplace_back(node, replica);
  }
  for (const health::QuorumReplica& voter : snapshot_.quorum.voters) {
    print.active_voters.emplace_back(
        voter.node, !snapshot_.quorum.has_fetch_times || health::is_active_voter(voter));
  }
  return print;
}

}  // namespace millrace::node
