#include "broker/groups/group_requests.h"

namespace millrace::broker {

namespace {

using kafka::KafkaError;

GroupResponse refused(const kafka::JoinGroupRequest& request, KafkaError error) {
  kafka::JoinGroupResponse response;
  response.error_code = error;
  response.member_id = request.member_id;
  return response;
}
GroupResponse refused(const kafka::SyncGroupRequest& /*request*/, KafkaError error) {
  kafka::SyncGroupResponse response;
  response.error_code = error;
  return response;
}
GroupResponse refused(const kafka::HeartbeatRequest& /*request*/, KafkaError error) {
  kafka::HeartbeatResponse response;
  response.error_code = error;
  return response;
}
GroupResponse refused(const kafka::LeaveGroupRequest& /*request*/, KafkaError error) {
  kafka::LeaveGroupResponse response;
  response.error_code = error;
  return response;
}
GroupResponse refused(const CommitOffsets& request, KafkaError error) {
  return OffsetErrors{error, std::vector(request.offsets.size(), error)};
}
GroupResponse refused(const FetchOffsets& /*request*/, KafkaError error) {
  return FetchedOffsets{error, {}};
}
GroupResponse refused(const DeleteOffsets& request, KafkaError error) {
  return OffsetErrors{error, std::vector(request.partitions.size(), error)};
}
GroupResponse refused(const DescribeGroup& request, KafkaError error) {
  kafka::DescribeGroupsResponse::DescribedGroup group;
  group.error_code = error;
  group.group_id = request.group_id;
  return group;
}
GroupResponse refused(const kafka::ConsumerGroupHeartbeatRequest& /*request*/, KafkaError error) {
  kafka::ConsumerGroupHeartbeatResponse response;
  response.error_code = error;
  return response;
}
GroupResponse refused(const DescribeConsumerGroup& request, KafkaError error) {
  kafka::ConsumerGroupDescribeResponse::DescribedGroup group;
  group.error_code = error;
  group.group_id = request.group_id;
  return group;
}
GroupResponse refused(const DeleteGroup& /*request*/, KafkaError error) {
  return error;
}

}  // namespace

GroupResponse refusal(const GroupRequest& request, KafkaError error) {
  return std::visit([&](const auto& one) { return refused(one, error); }, request);
}

}  // namespace millrace::broker
