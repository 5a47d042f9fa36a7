#include "node/http/gzip_response.h"

#include <absl/strings/ascii.h>
#include <absl/strings/numbers.h>
#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include "proto/kafka/records/codecs.h"

namespace millrace::node {

bool accepts_gzip(const HttpRequest& request) {
  const std::string header = absl::StrReplaceAll(
      absl::AsciiStrToLower(std::string(request.header("accept-encoding"))), {{" ", ""}});
  for (const auto coding : absl::StrSplit(header, ',')) {
    const std::pair<std::string, std::string> parts = absl::StrSplit(coding, ";q=");
    double quality = 0;
    if (parts.first == "gzip") return !absl::SimpleAtod(parts.second, &quality) || quality > 0;
  }
  return false;
}

void gzip_response(HttpResponse& response) {
  constexpr int kFastestLevel = 1;
  const auto compressed = kafka::codecs::compress_gzip(as_bytes(response.body), kFastestLevel);
  response.body = as_text(compressed);
  response.headers.emplace_back("Content-Encoding", "gzip");
}

}  // namespace millrace::node
