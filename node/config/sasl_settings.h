#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/settings/settings.h"
#include "broker/sasl/sasl_config.h"
#include "node/config/listeners.h"

namespace millrace::node {

/// How clients log in at those of the listeners that have SASL; without the process's secret, which
/// is no setting. Errors: kInvalidConfig with a sentence that begins with the setting.
Result<broker::SaslConfig> sasl_config_of(const Settings& settings,
                                          const std::vector<ListenerSpec>& listeners);

/// A sentence for each listener where whoever can read the network reads what SASL protects.
std::vector<std::string> sasl_warnings(const broker::SaslConfig& config,
                                       const std::vector<ListenerSpec>& listeners);

/// The users in a line of JAAS, user_NAME="PASSWORD" each, if it is for PLAIN; other login modules
/// have none. Errors: kInvalidConfig; messages have nothing of the text, which is secret.
Result<std::map<std::string, std::string, std::less<>>> parse_plain_users(std::string_view jaas);

}  // namespace millrace::node
