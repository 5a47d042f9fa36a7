// The network between zones for ./dev bench compare: `bench_relay --round-trip-us N PORT:PORT...`
// forwards connections from each first port of 127.0.0.1 to the second one, with a delay. Prints
// "ready" when it listens, and runs until it is killed.

#include "tests/support/relay.h"

#include <unistd.h>

#include <CLI/CLI.hpp>
#include <cstdio>
#include <deque>
#include <utility>
#include <vector>

int main(int argc, char** argv) {
  CLI::App app("Forwards connections on 127.0.0.1 with a delay");
  std::uint32_t round_trip_us = 0;
  std::vector<std::pair<std::uint16_t, std::uint16_t>> routes;
  app.add_option("--round-trip-us", round_trip_us, "the time that a round trip takes longer");
  app.add_option("routes", routes, "the relay's port and the server's port, as PORT:PORT")
      ->delimiter(':')
      ->required();
  CLI11_PARSE(app, argc, argv);
  std::deque<millrace::sim::Relay> relays;
  for (const auto& [port, server_port] : routes) {
    relays.emplace_back(
        millrace::sim::Relay::Options{server_port, port, std::chrono::microseconds(round_trip_us)});
  }
  std::puts("ready");
  std::fflush(stdout);
  pause();
  return 0;
}
