#pragma once

#include "security/aws/credential_context.h"
#include "security/aws/credentials.h"
#include "security/client/aws_options.h"

namespace millrace::aws {

// The OAUTHBEARER tokens with which a Kafka client proves its AWS identity. No error or explanation
// has a secret.

inline constexpr std::chrono::seconds kMskTokenLifetime{900};
/// What AWS recommends between two connections after is_connection_rate_refusal().
inline constexpr std::chrono::milliseconds kMskReconnectDelay{1000};

/// Sets the region: that of the options, else that in the host names of MSK in `servers`, else that
/// of the environment. The functions below require it. Errors: kInvalidConfig.
Result<AwsOptions> with_region(AwsOptions options, const std::string& servers,
                               const CredentialContext& context);

/// Gets what kafka_token() needs. Blocks. Errors: those of fetch_credentials() and of STS.
Result<Credentials> fetch_kafka_credentials(const AwsOptions& options,
                                            const CredentialContext& context, TimestampMs now);

std::string kafka_token(const AwsOptions& options, const Credentials& credentials, TimestampMs now);

struct Refusal {
  Credentials credentials;  // of the token
  std::string message;      // of the broker
};

/// Returns the likely cause of a refused token, and what to do. MSK only reports "Access denied",
/// so STS checks the credentials. Blocks.
std::string explain_refusal(const AwsOptions& options, const Refusal& refusal,
                            const CredentialContext& context, TimestampMs now);

/// Whether a broker's message says that it gets too many new connections.
bool is_connection_rate_refusal(std::string_view message);

}  // namespace millrace::aws
