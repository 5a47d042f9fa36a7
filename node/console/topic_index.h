#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "controller/metadata/image.h"
#include "node/console/report_collector.h"

namespace millrace::node {

/// The topics of the newest image in the orders and with the counts that the console needs, so that
/// a refresh neither sorts names nor visits partitions. Owned by the ConsoleApi.
class TopicIndex {
 public:
  struct Entry {
    const controller::Topic* topic;
    TopicId id;
    std::string name;                     // copies, so that a search reads memory in sequence
    std::int64_t replication_factor = 0;  // of the first partition, after its reassignment
    std::int64_t offline = 0;             // partitions without a leader
    std::int64_t under_replicated = 0;    // the others whose ISR is smaller than that factor
    bool is_reassigning = false;
  };
  struct NodeCounts {
    std::int64_t leaders = 0;
    std::int64_t replicas = 0;
  };
  using PartitionOfTopic = std::pair<const controller::Topic*, PartitionIndex>;

  /// Visits only the topics that differ from those of the last image.
  void update(controller::ImagePtr image);

  /// Sorted by name.
  [[nodiscard]] const std::vector<Entry>& topics() const { return topics_; }
  [[nodiscard]] const std::vector<PartitionOfTopic>& reassigning() const { return reassigning_; }
  [[nodiscard]] NodeCounts counts_of(NodeId node) const;
  /// Returns the sum of the reports for each of topics(). Skips topics that the image lacks. The
  /// result is computed again only for other reports, and is valid until then.
  const std::vector<TopicUsage>& usages(const CollectedReports& reports);

 private:
  /// `sign` is -1 to subtract.
  void count_replicas(const controller::Topic& topic, std::int64_t sign);
  void add_usages(const std::vector<TopicUsage>& reported);

  controller::ImagePtr image_ = controller::MetadataImage::empty();
  std::vector<Entry> topics_;
  std::vector<std::pair<TopicId, std::size_t>> by_id_;  // with the position in topics_
  std::vector<PartitionOfTopic> reassigning_;
  std::map<NodeId, NodeCounts> nodes_;
  std::vector<ReportPtr> summed_reports_;
  std::vector<TopicUsage> usages_;
};

}  // namespace millrace::node
