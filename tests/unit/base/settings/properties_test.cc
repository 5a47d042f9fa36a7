#include "base/settings/properties.h"

#include "tests/support/catch.h"

namespace millrace {

TEST_CASE("properties are read as Kafka's files have them") {
  const auto properties = parse_properties(
      "# a comment\n! another\n\n node.id = 1\nlisteners=PLAINTEXT://:9092\r\nlog.dirs: /data\n"
      "a.list=x,\\\n   y\nempty=",
      "server.properties");
  REQUIRE_OK(properties);
  REQUIRE(properties->size() == 5);
  REQUIRE(properties->at(0).key == "node.id");
  REQUIRE(properties->at(0).value == "1");
  REQUIRE(properties->at(0).source == "server.properties:4");
  REQUIRE(properties->at(1).value == "PLAINTEXT://:9092");
  REQUIRE(properties->at(2).key == "log.dirs");
  REQUIRE(properties->at(3).value == "x,y");
  REQUIRE(properties->at(4).value.empty());
}

TEST_CASE("a settings file means the same however it was saved") {
  const std::string text = "# of a zone\nnode.id=7\nbroker.rack=Z\xc3\xbcrich \n";
  std::string crlf;
  std::string cr;
  std::string latin;
  std::string little = "\xff\xfe";
  std::string big = "\xfe\xff";
  for (std::size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    crlf += c == '\n' ? "\r\n" : std::string(1, c);
    cr += c == '\n' ? '\r' : c;
    if (c == '\xc3') continue;  // the character is 0xfc in Latin-1 and UTF-16
    const char unit = c == '\xbc' ? '\xfc' : c;
    latin += unit;
    little += {unit, '\0'};
    big += {'\0', unit};
  }
  const std::string escaped = "# of a zone\nnode.id 7\nbroker.rack : Z\\u00FCrich\n";
  for (const std::string& saved :
       {text, crlf, cr, latin, little, big, "\xef\xbb\xbf" + text, escaped}) {
    const auto properties = parse_properties(saved, "f");
    REQUIRE_OK(properties);
    REQUIRE(properties->size() == 2);
    REQUIRE(properties->at(0).key == "node.id");
    REQUIRE(properties->at(0).value == "7");
    REQUIRE(properties->at(1).value == "Z\xc3\xbcrich");
    REQUIRE(properties->at(1).source == "f:3");
  }
}

TEST_CASE("a key that is cut into lines is not shown") {
  const auto properties = parse_properties(
      "ssl.keystore.key=-----BEGIN PRIVATE KEY-----\nMIIsecret\nsecret==\n"
      "-----END PRIVATE KEY-----\nnode.id=7\n"
      "a=-----BEGIN X-----\\\n  abc\\\n  -----END X-----\nb=-----BEGIN X-----",
      "f");
  REQUIRE_OK(properties);
  REQUIRE(properties->size() == 4);
  REQUIRE(properties->at(0).problem.starts_with("f:1: a certificate or key has to stay one line"));
  REQUIRE(properties->at(1).source == "f:5");
  REQUIRE(properties->at(1).value == "7");
  REQUIRE(properties->at(2).value == "-----BEGIN X-----abc-----END X-----");
  REQUIRE(properties->at(3).problem.starts_with("f:9: "));
}

TEST_CASE("a comment in ISO 8859-1 leaves the values around it alone") {
  const auto properties = parse_properties("# Andr\xe9\nbroker.rack=Z\xc3\xbcrich", "f");
  REQUIRE_OK(properties);
  REQUIRE(properties->at(0).value == "Z\xc3\xbcrich");
}

TEST_CASE("UTF-16 without a byte-order mark is refused with the way out") {
  const std::string_view bare("n\0o\0d\0e\0=\0\x31\0", 12);
  const auto refused = parse_properties(bare, "f");
  REQUIRE_ERROR(refused, ErrorCode::kInvalidConfig);
  REQUIRE(refused.error().message.find("save it as UTF-8") != std::string::npos);
}

TEST_CASE("backslashes in properties mean what they mean in Java") {
  const auto value = [](const std::string& written) {
    return parse_properties("a=" + written, "f").value().at(0).value;
  };
  REQUIRE(value("x\\:y\\=z\\\\") == "x:y=z\\");
  REQUIRE(value("a\\tb") == "a\tb");
  REQUIRE(value("\\ud83d\\ude00") == "\xf0\x9f\x98\x80");
  REQUIRE(value("\\u20ac\\u0031") == "\xe2\x82\xac\x31");
  REQUIRE(parse_properties("a\\=b=c", "f")->at(0).key == "a=b");
  for (const char* bad : {"C:\\users", "\\ud83d", "\\u12", "\\u0000", "\\u00e9\\u1"}) {
    const auto properties = parse_properties(std::string("a=") + bad, "f");
    REQUIRE(properties->at(0).problem.find("is not a valid \\uXXXX escape") != std::string::npos);
  }
}

TEST_CASE("each line that is no pair has a problem with its number") {
  const auto properties = parse_properties("nonsense\nnode.id=1\n=x", "f");
  REQUIRE_OK(properties);
  REQUIRE(properties->size() == 3);
  REQUIRE(properties->at(0).problem == "f:1: 'nonsense' is not key=value");
  REQUIRE(properties->at(0).key.empty());
  REQUIRE(properties->at(1).problem.empty());
  REQUIRE(properties->at(2).problem == "f:3: '=x' is not key=value");
}

TEST_CASE("what is larger than a configuration can be is refused") {
  REQUIRE_OK(parse_properties(std::string(kPropertiesBytesMax, '\n'), "f"));
  const auto large = parse_properties(std::string(kPropertiesBytesMax + 1, '\n'), "f");
  REQUIRE_ERROR(large, ErrorCode::kInvalidConfig);
  REQUIRE(large.error().message == "the configuration f is larger than 1 MiB");
}

TEST_CASE("an option of the command line may hold more equals signs") {
  REQUIRE(parse_set_option("a.b=c=d")->value == "c=d");
  REQUIRE(parse_set_option("broker.rack=Z\xfcrich")->value == "Z\xc3\xbcrich");
  REQUIRE_ERROR(parse_set_option("a.b"), ErrorCode::kInvalidConfig);
}

}  // namespace millrace
