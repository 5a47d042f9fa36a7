#pragma once

#include <map>
#include <string>

#include "controller/ops/ops.h"

/// The promotion of mirrored topics: docs/decisions/0029-mirrors.md.
namespace millrace::controller {

/// Collects changes to the mirror state of topics, and turns them into one record for each topic
/// that differs from the image.
class MirroredTopicChanges {
 public:
  /// `image` outlives the object.
  explicit MirroredTopicChanges(const MetadataImage& image) : image_(image) {}

  /// Returns the state of the topic, to be changed. Requires: a mirror has created the topic.
  MirroredTopic& of(const Topic& topic);
  /// Returns all topics of the promotion to kCopying, unless the promotion is forced.
  void cancel_promotion(const std::string& mirror, Offset attempt, const std::string& reason);
  /// Makes the topics of the promotion writable if all their partitions are sealed. In a forced
  /// promotion no topic waits for another.
  void complete_promotion(const std::string& mirror, Offset attempt);
  [[nodiscard]] MetadataTransaction records() const;

 private:
  const MetadataImage& image_;
  std::map<TopicId, MirroredTopic> changed_;
};

/// Returns the records that begin the promotion that `command` requests of `mirror`.
Result<MetadataTransaction> begin_promotion(const MetadataImage& image, const Mirror& mirror,
                                            const AlterMirror& command);
/// Returns the records that cancel the promotions of the topics that `command` names.
Result<MetadataTransaction> cancel_promotions(const MetadataImage& image,
                                              const AlterMirror& command);

/// Returns the pattern that matches only this topic name.
std::string pattern_of_topic(std::string_view name);
/// Returns the records that precede the deletion of `topic`. They cancel a promotion that includes
/// the topic, or keep its mirror from copying a promoted topic again.
MetadataTransaction mirror_records_for_deletion(const MetadataImage& image, const Topic& topic);

}  // namespace millrace::controller
