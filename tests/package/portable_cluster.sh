#!/usr/bin/env bash
# portable_trial.sh runs it inside its machine: three nodes with TLS, and where each TLS client of the programs finds the system's CAs.
set -euo pipefail
mkdir "with a space"
tar -xzf millrace-*.tar.gz -C "with a space" --strip-components=1
PATH="$PWD/with a space/bin:$PATH"
trap '[ $? = 0 ] || tail -n 5 node-*.log' EXIT

tls() { millrace -b node-1:19092 -X security.protocol=ssl "$@"; }

# fails_with TEXT COMMAND...
fails_with() {
  local output
  ! output=$("${@:2}" 2>&1) && [[ $output = *"$1"* ]] && return
  echo "trial: '${*:2}' should fail with '$1', but printed: $output" >&2
  exit 1
}

own_client() { tls --timeout 5s topic list; }
librdkafka() { echo record | tls --timeout 5s produce orders; }
# The console issues no tokens, but any HTTP status shows that libcurl has accepted its certificate.
libcurl() {
  millrace -b 127.0.0.1:9094 --timeout 5s -X security.protocol=sasl_plaintext -X sasl.mechanism=OAUTHBEARER \
    -X sasl.oauthbearer.token.endpoint.url=https://node-1:19644/token -X sasl.oauthbearer.client.id=trial \
    -X sasl.oauthbearer.client.secret=trial topic list
}
# The service's node connects to the three nodes.
mirror() { millrace mirror create trial --topics orders --dry-run; }

printf '\n== three nodes with TLS\n'
uuid() { millrace storage random-uuid; }
cluster=$(uuid) voters=1@node-1:19093:$(uuid),2@node-2:29093:$(uuid),3@node-3:39093:$(uuid)
millrace tls init-ca --dir ca >/dev/null
for n in 1 2 3; do
  millrace tls issue --node $n --cluster-id "$cluster" --dir ca --host node-$n >/dev/null
  cat >node-$n.properties <<TEXT
node.id=$n
broker.rack=az-$n
log.dirs=$PWD/data-$n
listeners=SSL://node-$n:${n}9092,CONTROLLER://node-$n:${n}9093
controller.listener.names=CONTROLLER
controller.quorum.bootstrap.servers=node-1:19093,node-2:29093,node-3:39093
millrace.peer.tls.certificate.file=$PWD/ca/node-$n.crt
millrace.peer.tls.key.file=$PWD/ca/node-$n.key
millrace.peer.tls.ca.file=$PWD/ca/ca.crt
ssl.keystore.location=$PWD/listener.pem
ssl.key.password=secret
millrace.http.listener=127.0.0.1:${n}9644
millrace.http.tls.enable=true
TEXT
  millrace storage format -t "$cluster" -c node-$n.properties --initial-controllers "$voters" >/dev/null
done
for n in 1 2 3; do millraced --config node-$n.properties >node-$n.log 2>&1 & done
for n in 1 2 3; do millrace -b node-$n:${n}9092 -X security.protocol=ssl -X ssl.ca.location=public-ca.crt cluster health --wait 1m; done
tls -X ssl.ca.location=public-ca.crt topic create orders --partitions 3 --replication-factor 3
seq 1000 | tls -X ssl.ca.location=public-ca.crt produce orders
test "$(tls -X ssl.ca.location=public-ca.crt consume orders --group readers --offset start --exit-at-end | sort -n)" = "$(seq 1000)"

printf '\n== no client accepts the nodes while the system lacks their CA\n'
sed -i /^listeners=/d /etc/millrace/millrace.properties
cat >>/etc/millrace/millrace.properties <<TEXT
listeners=PLAINTEXT://127.0.0.1:9092,SASL_PLAINTEXT://127.0.0.1:9094
sasl.enabled.mechanisms=OAUTHBEARER
sasl.oauthbearer.jwks.endpoint.url=https://node-1:19644/keys
sasl.oauthbearer.expected.issuer=trial
sasl.oauthbearer.expected.audience=trial
TEXT
systemctl restart millrace
printf 'bootstrap.servers=node-1:19092\nsecurity.protocol=SSL\n' | install -D -o millrace -m 600 /dev/stdin /etc/millrace/mirrors/trial.properties
for client in own_client librdkafka libcurl mirror; do fails_with certificate $client; done

for file in /etc/pki/tls/certs/ca-bundle.crt /etc/ssl/ca-bundle.pem /etc/ssl/cert.pem /etc/ssl/certs/ca-certificates.crt; do
  printf '\n== the CA is only in %s\n' $file
  install -D -m 644 public-ca.crt $file
  for client in own_client librdkafka mirror; do $client >/dev/null; done
  fails_with "HTTP status" libcurl
  rm $file
done

printf '\n== SSL_CERT_FILE takes precedence\n'
install -m 644 public-ca.crt /etc/pki/tls/certs/ca-bundle.crt
for client in own_client librdkafka libcurl; do SSL_CERT_FILE=ca/ca.crt fails_with certificate $client; done
