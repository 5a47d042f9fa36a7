#include <absl/strings/ascii.h>
#include <absl/strings/str_replace.h>
#include <fmt/format.h>

#include <algorithm>

#include "cli/commands/commands.h"
#include "cli/context.h"
#include "cli/shipped_file.h"

namespace millrace::cli {
namespace {

constexpr std::uint16_t kDefaultHttpPort = 9644;

std::vector<Problem> print_rules(Context& context) {
  context.io().out << shipped_file("monitoring/rules.yml");
  return {};
}

std::vector<Problem> print_dashboard(Context& context) {
  context.io().out << shipped_file("monitoring/dashboard.json");
  return {};
}

/// Dashboards put the name into regular expressions.
bool is_cluster_label(const std::string& name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_';
  });
}

std::vector<Problem> print_scrape_config(Context& context) {
  const auto name = context.invocation().text_or("--cluster", "main");
  if (!is_cluster_label(name))
    return {usage_problem(
        "--cluster", fmt::format("--cluster '{}': not a name of letters, digits, - and _", name))};
  Json targets = Json::array();
  for (const auto& argument : context.invocation().arguments()) {
    const auto endpoints = parse_endpoints(argument, "from HOST", kDefaultHttpPort);
    if (!endpoints) return {endpoints.error()};
    for (const auto& each : *endpoints) targets.push_back(each.text());
  }
  const std::string example = R"(["localhost:9644"])";
  const auto list =
      targets.empty() ? example : targets.dump(-1, ' ', false, Json::error_handler_t::replace);
  context.io().out << absl::StrReplaceAll(shipped_file("monitoring/prometheus.yml"),
                                          {{example, list}, {"\"main", "\"" + name}});
  return {};
}

}  // namespace

Command metrics_rules_command() {
  return {
      .path = "metrics rules",
      .summary = "Print the alert rules for Prometheus",
      .details =
          "Alerts have the label severity, page or ticket. They need the labels of millrace "
          "metrics scrape-config. docs/operations/alerts.md has a section for each.",
      .examples = {{"millrace metrics rules > /etc/prometheus/millrace-rules.yml",
                    "where the scrape configuration looks for them"}},
      .stream = print_rules,
      .refused_formats = formats_but_table(),
  };
}

Command metrics_dashboards_command() {
  return {
      .path = "metrics dashboards",
      .summary = "Print the dashboard for Grafana",
      .details =
          "Zone safety, ISR margin, lag as time, bytes between zones and their cost, disk forecast "
          "and request times.",
      .examples = {{"millrace metrics dashboards > millrace.json",
                    "then Dashboards, New, Import in Grafana"}},
      .stream = print_dashboard,
      .refused_formats = formats_but_table(),
  };
}

Command metrics_scrape_config_command() {
  return {
      .path = "metrics scrape-config",
      .summary = "Print a configuration of Prometheus",
      .details =
          "It scrapes all three pages of each node, and sets the labels that the rules and the "
          "dashboards of Millrace, Strimzi and Grafana select by.",
      .argument = {.name = "HOST[:PORT]",
                   .text = "millrace.http.listener of each node; port 9644 unless given",
                   .max = -1},
      .options = {{.names = "--cluster",
                   .value = "NAME",
                   .text = "what alerts and dashboards call the cluster",
                   .fallback = "main"}},
      .examples =
          {{"millrace metrics scrape-config node-1 node-2 node-3 > /etc/prometheus/prometheus.yml",
            "three nodes"}},
      .stream = print_scrape_config,
      .refused_formats = formats_but_table(),
  };
}

}  // namespace millrace::cli
