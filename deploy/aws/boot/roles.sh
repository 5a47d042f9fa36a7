# Part of aws-node: how clients authenticate, docs/operations/aws-roles.md. The template has validated the parameters.
# shellcheck shell=bash

# issuer_settings ACCOUNT URL. STS can also sign subjects that are not ARNs: the prefix keeps those from naming "admin".
issuer_settings() {
  local key=sasl.oauthbearer.issuer.$1 partition
  partition=$(cut -d: -f2 <<<"$STACK_ID")
  echo "$key.expected.issuer=$2"
  echo "$key.jwks.endpoint.url=$2/.well-known/jwks.json"
  echo "$key.expected.audience=${ROLE_AUDIENCE:-$STACK}"
  echo "$key.subject.prefix=arn:$partition:iam::$1:"
}

# A template of 0.3.0 or older does not set ROLE_ISSUERS.
sasl_settings() {
  local entries entry IFS=,
  echo "sasl.enabled.mechanisms=SCRAM-SHA-256,SCRAM-SHA-512${ROLE_ISSUERS:+,OAUTHBEARER}"
  [ -n "${ROLE_ISSUERS:-}" ] || return 0
  read -ra entries <<<"$ROLE_ISSUERS"
  echo "sasl.oauthbearer.issuers=${entries[*]%%=*}"
  for entry in "${entries[@]}"; do issuer_settings "${entry%%=*}" "${entry#*=}"; done
}
