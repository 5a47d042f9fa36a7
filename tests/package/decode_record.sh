#!/usr/bin/env bash
# Checks that a running node can start its decoder process: the console has to decode one Avro record. It serves the schema on
# REGISTRY_PORT, and needs only what a bare Debian has.
#
#   tests/package/decode_record.sh HTTP_PORT REGISTRY_PORT
set -euo pipefail
http_port=$1 registry_port=$2

exec 3< <(exec perl -MIO::Socket::INET -e '
  my $listener = IO::Socket::INET->new(LocalAddr => "127.0.0.1:$ARGV[0]", Listen => 1, ReuseAddr => 1) or die "cannot listen: $!";
  STDOUT->printflush("listening\n");
  while (my $client = $listener->accept) {
    1 while <$client> =~ /\S/;
    print $client "HTTP/1.0 200 OK\r\n\r\n", q({"schema": "\"int\""});
    close $client;
  }' "$registry_port")
registry=$!
trap 'kill "$registry"' EXIT
read -r -u 3

millrace topic create decoded --partitions 1
printf '\0\0\0\0\1\x54\n' | millrace produce decoded
# A scan may reach its time limit before the first record.
for _ in 1 2 3; do
  exec 4<>"/dev/tcp/127.0.0.1/$http_port"
  printf 'GET /api/v1/records?topic=decoded HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n' >&4
  response=$(cat <&4)
  [[ $response != *'"value":"42"'* ]] || exit 0
done
echo "trial: the console has not decoded the record: $response" >&2
exit 1
