#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/cluster_id.h"
#include "base/ids.h"
#include "base/settings/settings.h"
#include "controller/metadata/chunked.h"
#include "controller/metadata/records.h"
#include "controller/metadata/shared_set.h"
#include "controller/metadata/version_feature.h"

namespace millrace::controller {

struct Topic {
  TopicId id;
  std::string name;
  Offset created_at;  // metadata offset: a partition directory older than this is another topic's
  SettingMap configs;
  Chunked<Partition> partitions;  // by index
  /// Metadata offset of each, see above: when it was made, or last got another replica.
  Chunked<Offset> partitions_created_at;
  Offset last_created_at;                   // the largest of them
  std::optional<MirroredTopic> mirrored{};  // set if a mirror has created the topic

  /// Whether only a mirror may write to the topic.
  [[nodiscard]] bool is_read_only() const { return mirrored && mirrored->is_read_only(); }
  /// Whether the leaders upload the topic's records.
  [[nodiscard]] bool is_backed_up() const;
  friend bool operator==(const Topic&, const Topic&) = default;
};

struct Broker {
  NodeId id;
  std::string rack;
  std::vector<Endpoint> endpoints;
  BrokerEpoch epoch = kNoBrokerEpoch;
  IncarnationId incarnation;
  bool fenced = true;
  DirectoryId directory;
  std::optional<Endpoint> peer;  // its controller listener, for other nodes
  VersionRange versions;

  friend bool operator==(const Broker&, const Broker&) = default;
};

using GroupConfigs = SharedMap<std::string, SettingMap>;  // by group; none is empty

/// One topic in two images; null in the image that lacks it.
struct TopicChange {
  const Topic* before = nullptr;
  const Topic* after = nullptr;
};

class MetadataImage;
using ImagePtr = std::shared_ptr<const MetadataImage>;

/// What the cluster is, as of one offset of the metadata log. Immutable and shared between threads;
/// images share the buckets of topics that did not change, and the chunks of partitions. Only
/// apply_records() makes new ones. Nothing survives a crash: it is made again from the metadata
/// log.
///
/// Invariants: names and ids of topics are unique; what is pointed to lives as long as the image;
/// state_hash() is computed_state_hash().
class MetadataImage {
 public:
  static ImagePtr empty();

  /// Everything below is contained; the next record applied has this offset.
  [[nodiscard]] Offset end_offset() const { return end_offset_; }
  [[nodiscard]] const Uuid& cluster_id() const { return cluster_id_; }
  /// With the text that clients get.
  [[nodiscard]] ClusterId full_cluster_id() const { return {cluster_id_, cluster_id_text_}; }
  /// See HistoryRecord. Zero below millrace.version 5.
  [[nodiscard]] const Uuid& history_id() const { return history_id_; }
  [[nodiscard]] ProducerId next_producer_id() const { return next_producer_id_; }
  [[nodiscard]] const SettingMap& cluster_configs() const { return cluster_configs_; }
  /// What was altered for single brokers; it goes before what holds for the cluster.
  [[nodiscard]] const std::map<NodeId, SettingMap>& broker_configs() const {
    return broker_configs_;
  }
  [[nodiscard]] const GroupConfigs& group_configs() const { return *group_configs_; }
  /// What was altered for this group; mostly nothing.
  [[nodiscard]] const SettingMap& configs_of_group(const std::string& group) const;
  [[nodiscard]] const std::map<NodeId, Broker>& brokers() const { return brokers_; }
  [[nodiscard]] const Broker* broker(NodeId id) const;
  /// Finalised levels by feature.
  [[nodiscard]] const std::map<std::string, std::int16_t, std::less<>>& features() const {
    return features_;
  }
  /// The finalised level of millrace.version; 1 where the log says nothing of it.
  [[nodiscard]] std::int16_t version_level() const;

  /// The part of the image that belongs to one of the Subjects. The functions below it are short
  /// forms.
  template <class Subject>
  [[nodiscard]] const Subject& subject() const {
    return std::get<Subject>(subjects_);
  }

  [[nodiscard]] const std::shared_ptr<const Acls>& acls() const {
    return subject<AclsImage>().acls;
  }
  [[nodiscard]] const std::shared_ptr<const ScramCredentials>& scram_credentials() const {
    return subject<CredentialsImage>().credentials;
  }
  [[nodiscard]] bool had_scram_credentials() const {
    return subject<CredentialsImage>().had_credentials;
  }
  [[nodiscard]] const std::shared_ptr<const Quotas>& quotas() const {
    return subject<QuotasImage>().quotas;
  }

  [[nodiscard]] const std::shared_ptr<const Mirrors>& mirrors() const {
    return subject<MirrorsImage>().mirrors;
  }
  /// Returns null if there is no such mirror.
  [[nodiscard]] const Mirror* mirror(const std::string& name) const;
  /// The topics that the mirror has created, sorted by name.
  [[nodiscard]] std::vector<const Topic*> topics_of_mirror(const std::string& name) const;

  [[nodiscard]] const Uuid& tier_store() const { return subject<TiersImage>().store; }
  [[nodiscard]] const TierStates& tiers() const { return *subject<TiersImage>().states; }
  /// Returns null if the partition has no tier.
  [[nodiscard]] const TierState* tier(const TopicPartitionId& id) const;
  /// See TierState::is_trimmed.
  [[nodiscard]] bool is_trimmed(const TopicId& topic) const;
  [[nodiscard]] const BackupCatalog& backups() const { return *subject<BackupsImage>().catalog; }

  /// nullptr when there is none.
  [[nodiscard]] const Topic* topic(std::string_view name) const;
  [[nodiscard]] const Topic* topic(TopicId id) const;
  [[nodiscard]] const Partition* partition(const TopicPartitionId& id) const;
  /// All topics, sorted by name.
  [[nodiscard]] std::vector<const Topic*> topics() const;
  /// Those with a partition that was created at that offset or later, sorted by name.
  [[nodiscard]] std::vector<const Topic*> topics_created_from(Offset offset) const;
  /// The topics that the two images do not share, in a time that follows their number.
  [[nodiscard]] std::vector<TopicChange> topics_changed_since(const MetadataImage& before) const;
  [[nodiscard]] std::size_t topic_count() const { return topic_count_; }
  [[nodiscard]] std::size_t partition_count() const { return partition_count_; }
  /// A topic whose metric name is the same ('.' and '_' are), or nullptr.
  [[nodiscard]] const Topic* colliding_topic(std::string_view name) const;

  /// Two images are the same if this is: nodes compare it, and runs of one seed. Costs nothing:
  /// every change keeps it. docs/formats/metadata.md.
  [[nodiscard]] std::uint64_t state_hash() const;

  [[nodiscard]] std::string describe() const;

 private:
  friend class ImageBuilder;
  friend class ImageChange;

  static constexpr std::size_t kBuckets = 256;
  using ByName = std::map<std::string, std::shared_ptr<const Topic>, std::less<>>;
  using ById = std::map<TopicId, std::shared_ptr<const Topic>>;
  static std::size_t bucket_of(std::string_view name);
  static std::size_t bucket_of(const TopicId& id);

  Offset end_offset_{0};
  Uuid cluster_id_;
  std::string cluster_id_text_;  // not in the state hash: cluster_id_ is its digest
  Uuid history_id_;
  ProducerId next_producer_id_{0};
  SettingMap cluster_configs_;
  std::map<NodeId, SettingMap> broker_configs_;  // none is empty
  std::shared_ptr<const GroupConfigs> group_configs_ = std::make_shared<const GroupConfigs>();
  std::map<NodeId, Broker> brokers_;
  std::map<std::string, std::int16_t, std::less<>> features_;
  Subjects::As<std::tuple> subjects_;
  std::uint64_t items_hash_ = 0;                                 // of all items, without the end
  std::array<std::shared_ptr<const ByName>, kBuckets> by_name_;  // by metric name; null: empty
  std::array<std::shared_ptr<const ById>, kBuckets> by_id_;
  std::array<Offset, kBuckets>
      last_created_at_{};  // no topic in that bucket of by_id_ has a later one
  std::size_t topic_count_ = 0;
  std::size_t partition_count_ = 0;
};

}  // namespace millrace::controller
