#include "node/console/records/read_audit.h"

#include "base/utf8.h"

namespace millrace::node {

namespace {

constexpr std::size_t kAuditedNameBytesMax = 255;

std::string rule_for_read(const Viewer& viewer, const std::string& topic) {
  if (viewer.sees_everything()) return "no authorizer";
  return controller::describe(viewer.rules->decide(viewer.principal, viewer.host,
                                                   controller::Operation::kRead,
                                                   controller::ResourceType::kTopic, topic));
}

std::string audited_topic(const std::string& topic) {
  return fmt::format("{}:{}", controller::name_of(controller::ResourceType::kTopic),
                     as_utf8(topic.substr(0, kAuditedNameBytesMax)));
}

}  // namespace

bool ReadAudit::on_read(const Viewer& viewer, const std::string& topic, MonotonicTime now) {
  if (next_lines_.size() > kReadersMax) next_lines_.clear();
  MonotonicTime& next =
      next_lines_.try_emplace({viewer.principal, viewer.host, topic}, now).first->second;
  if (now < next) return false;
  next = now + kInterval;
  AuditLog::write_console_read({.principal = viewer.principal,
                                .client_host = viewer.host,
                                .resource = audited_topic(topic),
                                .rule = rule_for_read(viewer, topic)});
  return true;
}

void ReadAudit::on_denial(const Viewer& viewer, const std::string& topic, MonotonicTime now) {
  denials_.write(
      broker::AuditReport{broker::AuditReport::Kind::kDenial, viewer.principal, viewer.host,
                          "console", std::string(controller::name_of(controller::Operation::kRead)),
                          audited_topic(topic), rule_for_read(viewer, topic)},
      now);
}

}  // namespace millrace::node
