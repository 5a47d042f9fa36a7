#include "security/client/aws_options.h"

#include "security/client/client_file.h"
#include "tests/support/catch.h"

namespace millrace {
namespace {

const std::string kIamJaas = "sasl.jaas.config = a.IAMLoginModule required ";
const std::string kIamRoleJaas = kIamJaas + "awsRoleArn=\"arn:aws:iam::1:role/r\" ";
const std::string kWebIdentityFile =
    "sasl.mechanism=OAUTHBEARER\nsasl.oauthbearer.method=oidc\nsasl.oauthbearer.metadata."
    "authentication.type=aws_iam\nsasl.oauthbearer.config=";

Result<AwsOptions> aws_options_in(const std::string& text) {
  ASSIGN_OR_RETURN(const ClientFile file, parse_client_file(text, "client.properties"));
  REQUIRE(file.others.empty());
  return parse_aws_options(file.aws.value());
}

TEST_CASE("aws options: both forms of MSK mean the same, also as Windows saves them") {
  const std::string start = GENERATE(
      as<std::string>(),
      "\xEF\xBB\xBFsasl.mechanism = AWS_MSK_IAM \r\nsasl.client.callback.handler.class = "
      "a.IAMClientCallbackHandler \r\n" +
          kIamJaas,
      "sasl.mechanism=OAUTHBEARER\nsasl.login.callback.handler.class=a."
      "IAMOAuthBearerLoginCallbackHandler \nsasl.jaas.config=a.OAuthBearerLoginModule required ");
  REQUIRE((aws_options_in(start + ";").value() == AwsOptions()));
  const auto options =
      aws_options_in(start +
                     "awsRoleArn='arn:aws:iam::1:role/r' awsRoleSessionName=n awsRoleExternalId=x "
                     "\\\r\n awsStsRegion=us-west-2 awsRoleAccessKeyId=i awsRoleSecretAccessKey=s "
                     "awsRoleSessionToken=t awsDebugCreds=true awsAddDefaultProviders=false;");
  REQUIRE((options.value() ==
           AwsOptions{"", "us-west-2", "", {}, "arn:aws:iam::1:role/r", "n", "x", "i", "s", "t"}));
}

TEST_CASE("aws options: those of confluent-kafka become parameters of STS") {
  const AwsOptions options =
      aws_options_in(kWebIdentityFile +
                     R"(region=eu-west-1, audience=a\\,b,duration_seconds=60,tag_team=x=y,)")
          .value();
  REQUIRE(options.region == "eu-west-1");
  const std::map<std::string, std::string> expected{{"Audience.member.1", "a,b"},
                                                    {"DurationSeconds", "60"},
                                                    {"SigningAlgorithm", "ES384"},
                                                    {"Tags.member.1.Key", "team"},
                                                    {"Tags.member.1.Value", "x=y"}};
  REQUIRE((options.token_parameters == expected));
}

TEST_CASE("aws options: none is ignored, and no error has a secret") {
  const auto [text, cause] = GENERATE(table<std::string, std::string>({
      {kIamJaas + "awsProfileName=p;", "aws configure export-credentials"},
      {kIamJaas + "awsShouldUseFips=true;", "AWS_ENDPOINT_URL_STS"},
      {kIamJaas + "awsMaxRetries=7;", "awsMaxRetries is not supported; remove it"},
      {kIamJaas + "awsRoleARN=x;", "use only these: awsRoleArn"},
      {kIamJaas + "s3cret=x;", "an option is not supported"},
      {kIamJaas + "awsRoleExternalId=s3cret;", "needs awsRoleArn"},
      {kIamJaas + "awsRoleArn=s3cret;", "is not of the form"},
      {kIamJaas + "awsRoleArn='';", "is empty"},
      {kIamJaas + "awsRoleArn='s3cret;", "unterminated quote"},
      {kIamRoleJaas + "awsAddDefaultProviders=true;", "not another identity"},
      {kIamRoleJaas + "awsRoleSecretAccessKey=s3cret;", "needs both"},
      {kIamRoleJaas + "awsStsRegion=eu-west-1a;", "not a region"},
      {kIamJaas + ";\nsasl.mechanism=PLAIN", "set sasl.mechanism=AWS_MSK_IAM"},
      {kIamJaas + ";\nsasl.oauthbearer.config=audience=a", "audience is not supported"},
      {"sasl.mechanism=OAUTHBEARER\nsasl.jaas.config=a.OAuthBearerLoginModule required "
       "awsRoleArn=x;",
       "set sasl.mechanism=AWS_MSK_IAM"},
      {kWebIdentityFile, "audience is missing"},
      {kWebIdentityFile + "s3cret", "NAME=VALUE"},
      {kWebIdentityFile + "region=eu-west-1 audience=a", "put commas"},
      {kWebIdentityFile + "audience=a,duration_seconds=59", "from 60 to 3600"},
      {kWebIdentityFile + "audience=a,signing_algorithm=none", "ES384 or RS256"},
      {kWebIdentityFile + "audience=a,sts_endpoint=sts.example", "https://"},
      {kWebIdentityFile + "audience=a,regoin=x", "regoin is not supported"},
      {kWebIdentityFile + "audience=a\nsasl.mechanism=AWS_MSK_IAM", "contradicts"},
  }));
  INFO(text);
  const auto options = aws_options_in(text);
  REQUIRE_ERROR(options, ErrorCode::kInvalidConfig);
  INFO(options.error().message);
  REQUIRE(options.error().message.find(cause) != std::string::npos);
  REQUIRE(options.error().message.find("s3cret") == std::string::npos);
}

}  // namespace
}  // namespace millrace
