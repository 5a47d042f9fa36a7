#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/settings/settings.h"
#include "broker/metadata_view.h"
#include "proto/kafka/messages/describe_configs.h"

namespace millrace::broker {

/// Chooses the settings that the copies of topics get, during one survey of a source.
class CopiedSettings {
 public:
  /// Returns the values that the copy has to store. Adds a warning for each setting that this
  /// cluster does not accept.
  SettingMap choose(const MetadataView& metadata,
                    const kafka::DescribeConfigsResponse::DescribeConfigsResult& topic,
                    std::vector<std::string>& warnings);

 private:
  std::set<std::string> reported_;  // settings of the source's brokers, which all topics inherit
};

}  // namespace millrace::broker
