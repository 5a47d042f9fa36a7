#include "cli/apply/cluster_spec.h"

#include "cli/apply/spec_export.h"
#include "tests/unit/cli/apply/specs.h"

namespace millrace::cli::test {

TEST_CASE("apply: spellings of one file are read alike") {
  const std::string expected =
      exported_spec(cluster_from("topics: [{name: 'no', partitions: 10}, {name: '010'}]"));
  for (const char* yaml :
       {"topics:\n- name: no\n  partitions: 10\n- name: 010",
        "\xef\xbb\xbftopics:\r\n  - name: no # it's\r\n    partitions: 010\r\n  - name: 010\r\n",
        "# caf\xe9\rtopics:\r- {name: no, partitions: '10'}\r- name: !!str 010\r",
        "---\ntopics: [{name: no, partitions: 10}]\n---\n---\ntopics: [{name: 010}]\n...\n",
        "\ufefftopics: [{name: no, partitions: 10}]\r\n\ufeff---\r\ntopics: [{name: 010}]",
        "x-a: &a {name: b, partitions: 10}\ntopics: [{<<: *a, name: no}, {name: 010}]",
        "topics: [{<<: [{partitions: 10}, {partitions: 2}], name: no}, {name: 010}]",
        R"({"topics": [{"name": "no", "partitions": 10}, {"name": "010"}]})"}) {
    CAPTURE(yaml);
    REQUIRE(exported_spec(cluster_from(yaml)) == expected);
  }
}

TEST_CASE("apply: a mistake is reported with its line") {
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"# nothing\n---\n", "f: the file is empty"},
      {"acls:\n- principal: \u201c*\u201d", "f:2: typographic quotes"},
      {"acls:\n- principal: \u201ea\u201c", "f:2: typographic quotes"},
      {"acls:\n- principal: a\u00a0# ours", "f:2: the invisible character U+00A0"},
      {"acls:\n- group: \u200bg", "f:2: the invisible character U+200B"},
      {"acls:\n- group: \"a\\_b\"", "f:2: the escapes"},
      {"topics:\n  - name: a\n  - # b\n\n  # c\n  - name: d", "f:3: the list item has no value"},
      {"# \u00e9\u00e9\u00e9\ntopics:\n-\n", "f:3: the list item has no value"},
      {"topics:\n- name: a\n- null", "f:3: the list item has no value"},
      {"hello", "f:1: the file has to consist"},
      {"\n,", "f:2: unexpected character"},
      {"acls: []\n\x04", "f: the file is not text"},
      {"\ntopic: []", "f:2: the file has no key 'topic'"},
      {"acls:\n# gone\n", "f:1: acls has to be a list"},
      {"acls: []\nacls: []", "f:2: the key 'acls' appears twice"},
      {"acls: !include a.yaml", "f:1: the tag !include"},
      {"acls: &a [*a]", "f:1: the alias refers"},
      {"acls:\n- topic: \"a\n- topic: b\n", "f:2: a quote or a bracket"},
      {"topics:\n- partitions: 1", "f:2: the topic has no name"},
      {"topics:\n- name: null", "f:2: name has no value"},
      {"topics:\n- name: a b", "f:2: 'a b' is not a valid"},
      {"topics:\n- name: __consumer_offsets", "f:2: __consumer_offsets is an internal"},
      {"topics:\n- name: a\n- name: a", "f:3: topic a is already defined at f:2"},
      {"topics:\n- name: a.b\n- name: a_b", "f:3: topic a_b collides"},
      {"topics:\n- name: a\n  partitions: 0", "f:3: partitions takes"},
      {"topics:\n- name: a\n  replication-factor: 65537", "f:3: replication-factor takes"},
      {"topics:\n- name: a\n  config:\n    retention.ms:\n\n", "f:4: retention.ms has no value"},
      {topic_with_config("cleanup.policy: compact,delete"), "f:1: delete has no value"},
      {topic_with_config("retention: {ms: 1}"), "f:1: retention takes a single"},
      {"acls: [{principal: a, topic: t}]", "f:1: an ACL needs exactly one of deny, allow"},
      {"acls: [{principal: a, allow: all, topic: t, group: g}]", "f:1: an ACL needs exactly"},
      {"acls: [{principal: a, allow: any, topic: t}]", "f:1: there is no operation"},
      {"acls: [{principal: a, allow: all, cluster: false}]", "f:1: cluster takes only"},
      {"acls: [{principal: a, allow: all, topic: t, pattern: match}]", "f:1: pattern takes"},
      {"acls: [{principal: '', allow: all, topic: t}]", "f:1: the principal"},
      {"quotas: [{config: {}}]", "f:1: the quota names no"},
      {"quotas: [{user: a, default-user: true}]", "f:1: give user or default-user"},
      {"quotas: [{user: a, config: {request_percentage: 1MB}}]", "f:1: request_percentage=1MB"},
      {"quotas: [&q {user: a, config: {request_percentage: 1}}, *q]", "f:1: request_percentage of"},
  };
  for (const auto& [yaml, message] : cases) {
    CAPTURE(yaml);
    const auto spec = parse_cluster_spec({{"f", yaml}}, false);
    REQUIRE_FALSE(spec);
    REQUIRE(spec.error().message.substr(0, message.size()) == message);
  }
}

TEST_CASE("apply: several files form one specification") {
  const SpecFile first{"a", "topics: [{name: t}]"};
  REQUIRE(parse_cluster_spec({first, {"b", first.bytes}}, false).error().message ==
          "b:1: topic t is already defined at a:1");
  REQUIRE(parse_cluster_spec({first, {"b", ""}}, false));
  REQUIRE(parse_cluster_spec({first, {"b", ""}}, true).error().message == "b: the file is empty");
}

TEST_CASE("apply: a file with any one byte replaced is refused, or survives an export") {
  const std::string valid =
      "topics:\n- &a {name: t}\nacls:\n- principal: \"a\"\n  deny: [read]\n  group: g\n";
  for (std::size_t at = 0; at < valid.size(); ++at) {
    for (const char byte : std::string_view("\n\t\"'\\[]{},:-?*&!|%#\xff")) {
      std::string yaml = valid;
      yaml[at] = byte;
      if (!parse_cluster_spec({{"f", yaml}}, true)) continue;
      CAPTURE(yaml);
      const LiveCluster live = cluster_from(yaml);
      REQUIRE(cluster_from(exported_spec(live)).acls == live.acls);
    }
  }
}

}  // namespace millrace::cli::test
