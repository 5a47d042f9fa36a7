# Part of aws-node: certificates. The CA's key stays in KMS; each instance makes a key of its own.
# shellcheck shell=bash

readonly CERTIFICATE_DAYS=90 RENEWAL_DAYS=30

sign() {
  cat >"$SCRATCH/digest"
  call_aws kms sign --key-id "$AUTHORITY" --signing-algorithm ECDSA_SHA_256 --message-type DIGEST --message "fileb://$SCRATCH/digest" \
    --query Signature --output text
}

# with_kms VERB ARGUMENT...: runs millrace tls with the CA key in KMS. If signing fails, reports the signer's error.
with_kms() {
  local error
  error=$(millrace tls "$@" --force --dir "$SCRATCH" --timeout 2m --sign-with "$SELF sign" 2>&1 >/dev/null) && return
  error=${error%%$'\n'*}
  [[ $error != *refused:* ]] || refuse "${error#*refused: }"
  fail "${error#millrace: }"
}

# put_tls_file NAME MODE: writes standard input to the file atomically, because the node may read it at any moment.
put_tls_file() {
  install -o millrace -g millrace -m "$2" /dev/stdin "$TLS/$1.new"
  sync "$TLS/$1.new"
  mv "$TLS/$1.new" "$TLS/$1"
}

fetch_authority() {
  local certificate
  [ ! -s "$TLS/ca.crt" ] || return 0
  certificate=$(parameter "authorities/$AUTHORITY")
  if [ -z "$certificate" ]; then
    call_aws kms get-public-key --key-id "$AUTHORITY" --query PublicKey --output text | base64 -d >"$SCRATCH/public.der"
    with_kms init-ca --public-key "$SCRATCH/public.der"
    put_once "authorities/$AUTHORITY" "$(<"$SCRATCH/ca.crt")"
    certificate=$(parameter "authorities/$AUTHORITY")
    [ -n "$certificate" ] || fail "the authority's certificate is not in Parameter Store yet"
  fi
  mkdir -p "$TLS"
  put_tls_file ca.crt 644 <<<"$certificate"
}

# Key and certificate share a file, so that they change together.
renew_certificate() {
  local names
  if names=$(openssl x509 -in "$TLS/node.pem" -noout -ext subjectAltName -checkend $((RENEWAL_DAYS * 86400)) 2>/dev/null); then
    [[ $names != *"millrace://$CLUSTER_ID/node/$NODE,"* ]] || return 0
  fi
  cp "$TLS/ca.crt" "$SCRATCH/ca.crt"
  with_kms issue --node "$NODE" --cluster-id="$CLUSTER_ID" --host "$NAME" --days "$CERTIFICATE_DAYS"
  cat "$SCRATCH/node-$NODE.key" "$SCRATCH/node-$NODE.crt" | put_tls_file node.pem 600
  say "node $NODE has a new certificate"
}
