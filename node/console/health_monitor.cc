#include "node/console/health_monitor.h"

#include <algorithm>

#include "base/ip_address.h"
#include "health/causes.h"
#include "health/image_snapshot.h"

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

}  // namespace

const health::HealthReport& HealthMonitor::evaluate(const ClusterView& view,
                                                    const CollectedReports& summaries,
                                                    MonotonicTime now) {
  if (image_ != view.image) {
    image_ = view.image;
    snapshot_ = health::snapshot_of_image(*image_, view.voters, view.quorum_leader);
    snapshot_.unenforced_acls = unenforced_acls_in(*image_);
    evaluated_.reset();
  }
  set_quorum(view, summaries);
  set_node_reports(summaries);
  Fingerprint current = fingerprint();
  if (evaluated_ == current && now - evaluated_at_ < kResultAgeMax) return result_;
  evaluated_ = std::move(current);
  evaluated_at_ = now;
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
  snapshot_.conditions.clear();
  snapshot_.unreachable_leaders.clear();
  snapshot_.offline_logs.clear();
  snapshot_.damaged_replicas.clear();
  snapshot_.late_transactions.clear();
  for (const auto& [node, collected] : summaries) {
    const controller::Broker* const broker = image_->broker(node);
    if (collected.is_unreachable && broker != nullptr && !broker->fenced)
      snapshot_.unreachable_leaders[node] = collected.problem;
    if (!collected.report) continue;
    snapshot_.conditions[node] = collected.report->summary.condition;
    for (const ReplicaReport& replica : collected.report->summary.faulty_replicas)
      add_fault(node, replica);
  }
}

void HealthMonitor::add_fault(NodeId node, const ReplicaReport& replica) {
  const controller::Partition* const partition = image_->partition(replica.id);
  if (partition == nullptr) return;
  const std::string& topic = image_->topic(replica.id.topic_id)->name;
  const PartitionIndex index = replica.id.partition;
  if (!replica.corruption.empty()) {
    snapshot_.damaged_replicas.push_back({topic, index, node, replica.corruption,
                                          replica.waits_for_repair, partition->replicas.size(),
                                          partition->isr.size()});
  }
  if (partition->leader != node) return;
  if (replica.is_offline) snapshot_.offline_logs.push_back({topic, index, node});
  if (const auto& late = replica.late_transaction)
    snapshot_.late_transactions.push_back({topic, index, late->producer, late->first_offset});
}

HealthMonitor::Fingerprint HealthMonitor::fingerprint() const {
  Fingerprint print{snapshot_.quorum.leader,
                    {},
                    snapshot_.conditions,
                    snapshot_.unreachable_leaders,
                    {snapshot_.offline_logs.size(), snapshot_.damaged_replicas.size(),
                     snapshot_.late_transactions.size()}};
  for (const health::QuorumReplica& voter : snapshot_.quorum.voters) {
    print.active_voters.emplace_back(
        voter.node, !snapshot_.quorum.has_fetch_times || health::is_active_voter(voter));
  }
  return print;
}

}  // namespace millrace::node
