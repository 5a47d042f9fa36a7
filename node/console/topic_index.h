#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "controller/metadata/image.h"
#include "node/console/report_collector.h"

namespace millrace::node {

/// The topics of one image in the orders and with the counts that the console needs, so that a
/// refresh neither sorts names nor visits partitions. Owned by the ConsoleApi and its requests in
/// flight.
class TopicIndex {
 public:
  struct Entry {
    const controller::Topic* topic;
    std::string name;                     // a copy, so that a search reads memory in sequence
    std::int64_t replication_factor = 0;  // of the first partition, after its reassignment
    std::int64_t offline = 0;             // partitions without a leader
    std::int64_t under_replicated = 0;    // the others whose ISR is smaller than that factor
  };
  struct NodeCounts {
    std::int64_t leaders = 0;
    std::int64_t replicas = 0;
  };
  using PartitionOfTopic = std::pair<const controller::Topic*, PartitionIndex>;

  explicit TopicIndex(controller::ImagePtr image);

  /// Whether `image` has the same topics and partitions.
  [[nodiscard]] bool is_valid_for(const controller::ImagePtr& image) const;

  /// Sorted by name.
  [[nodiscard]] const std::vector<Entry>& topics() const { return topics_; }
  [[nodiscard]] const std::vector<PartitionOfTopic>& reassigning() const { return reassigning_; }
  [[nodiscard]] NodeCounts counts_of(NodeId node) const;
  /// Returns the sum of the reports for each of topics(). Skips topics that the image lacks. The
  /// result is computed again only for other reports, and is valid until then.
  const std::vector<TopicUsage>& usages(const CollectedReports& reports);

 private:
  void add_usages(const std::vector<TopicUsage>& reported);

  controller::ImagePtr image_;
  std::vector<Entry> topics_;
  std::vector<std::pair<TopicId, std::size_t>> by_id_;  // with the position in topics_
  std::vector<PartitionOfTopic> reassigning_;
  std::map<NodeId, NodeCounts> nodes_;
  std::vector<ReportPtr> summed_reports_;
  std::vector<TopicUsage> usages_;
};

}  // namespace millrace::node
