#include <fmt/format.h>

#include "controller/ops/mirror_promotion.h"
#include "controller/ops/ops.h"
#include "controller/ops/refusal.h"

/// The AlterMirror command.
namespace millrace::controller {
namespace {

Status check_mirror_spec(const MirrorSpec& spec) {
  if (spec.topics.empty())
    return fail(ErrorCode::kInvalidRequest, "a mirror needs at least one pattern for topics");
  if (spec.max_bytes_per_second < 0)
    return fail(ErrorCode::kInvalidRequest, "the rate limit of a mirror cannot be negative");
  return {};
}

Result<MetadataTransaction> create_mirror(const MetadataImage& image, const AlterMirror& command) {
  RETURN_IF_ERROR(check_mirror_spec(command.spec));
  if (image.mirror(command.name) != nullptr) {
    return fail(
        ErrorCode::kAlreadyExists,
        fmt::format("mirror '{}' exists already; millrace mirror alter changes it", command.name));
  }
  if (image.mirrors()->size() >= kMirrorsMax) {
    return fail(ErrorCode::kPolicyViolation,
                fmt::format("a cluster has at most {} mirrors; delete one", kMirrorsMax));
  }
  if (command.source_cluster_id == image.full_cluster_id().to_string()) {
    return fail(ErrorCode::kInvalidRequest,
                fmt::format("the source has the id of this cluster, {}; check bootstrap.servers in "
                            "{}.properties",
                            command.source_cluster_id, command.name));
  }
  return MetadataTransaction{
      MirrorRecord{command.name, Mirror{command.source_cluster_id, command.spec}}};
}

Result<MetadataTransaction> delete_mirror(const MetadataImage& image, const std::string& name) {
  MirroredTopicChanges changes(image);
  for (const Topic* topic : image.topics_of_mirror(name)) {
    if (topic->is_read_only()) {
      return fail(ErrorCode::kPolicyViolation,
                  fmt::format("topic '{}' of mirror '{}' is not promoted; promote the mirror's "
                              "topics, or pause the mirror and delete them",
                              topic->name, name));
    }
    changes.of(*topic).mirror.clear();
  }
  MetadataTransaction records = changes.records();
  records.emplace_back(MirrorRecord{name, std::nullopt});
  return records;
}

Result<MetadataTransaction> change_mirror(const MetadataImage& image, const Mirror& before,
                                          const AlterMirror& command) {
  using Action = AlterMirror::Action;
  Mirror mirror = before;
  MetadataTransaction records;
  switch (command.action) {
    case Action::kPromote:
    case Action::kForcePromotion:
      return begin_promotion(image, before, command);
    case Action::kCancelPromotion:
      return cancel_promotions(image, command);
    case Action::kDelete:
      return delete_mirror(image, command.name);
    case Action::kCreate:
    case Action::kUpdate:
      RETURN_IF_ERROR(check_mirror_spec(command.spec));
      mirror.spec = command.spec;
      break;
    case Action::kPause: {
      ASSIGN_OR_RETURN(records, cancel_promotions(image, {command.name}));
      mirror.is_paused = true;
      break;
    }
    case Action::kResume:
      mirror.is_paused = false;
      break;
    case Action::kPauseAcls:
    case Action::kResumeAcls:
      mirror.are_acls_paused = command.action == Action::kPauseAcls;
      break;
  }
  if (mirror != before) records.emplace_back(MirrorRecord{command.name, std::move(mirror)});
  return records;
}

Result<MetadataTransaction> alter_mirror(const MetadataImage& image, const AlterMirror& command) {
  RETURN_IF_ERROR(check_mirrors_version(image.version_level()));
  RETURN_IF_ERROR(check_mirror_name(command.name));
  if (command.action == AlterMirror::Action::kCreate) return create_mirror(image, command);
  if (const Mirror* const mirror = image.mirror(command.name))
    return change_mirror(image, *mirror, command);
  return fail(ErrorCode::kNotFound, fmt::format("there is no mirror '{}'", command.name));
}

}  // namespace

Plan plan(const Context& context, const AlterMirror& command) {
  auto records = alter_mirror(context.image, command);
  if (!records) return refuse(records.error().code, std::move(records.error().message));
  return {std::move(*records), {}};
}

}  // namespace millrace::controller
