#include "node/tls/subject_name.h"

#include <fmt/format.h>
#include <openssl/asn1.h>
#include <openssl/objects.h>

#include <algorithm>
#include <array>

#include "base/utf8.h"
#include "security/certificate_chain.h"

namespace millrace::node {
namespace {

/// The names that RFC 2253 has; all other attributes are shown by number.
std::string_view keyword_of(int nid) {
  switch (nid) {
    case NID_commonName:
      return "CN";
    case NID_countryName:
      return "C";
    case NID_localityName:
      return "L";
    case NID_stateOrProvinceName:
      return "ST";
    case NID_organizationName:
      return "O";
    case NID_organizationalUnitName:
      return "OU";
    case NID_streetAddress:
      return "STREET";
    case NID_domainComponent:
      return "DC";
    case NID_userId:
      return "UID";
    default:
      return "";
  }
}

std::string number_of(const ASN1_OBJECT& object) {
  std::array<char, 256> text{};
  OBJ_obj2txt(text.data(), static_cast<int>(text.size()), &object, 1);
  return text.data();
}

bool is_text(int type) {
  constexpr int kTexts[] = {V_ASN1_PRINTABLESTRING, V_ASN1_T61STRING, V_ASN1_IA5STRING,
                            V_ASN1_GENERALSTRING,   V_ASN1_BMPSTRING, V_ASN1_UTF8STRING};
  return std::find(std::begin(kTexts), std::end(kTexts), type) != std::end(kTexts);
}

/// '#' and the bytes of the encoded value.
std::string hex_of(const ASN1_STRING& value) {
  ASN1_TYPE type{};
  type.type = ASN1_STRING_type(&value);
  type.value.asn1_string = const_cast<ASN1_STRING*>(&value);
  unsigned char* bytes = nullptr;
  const int size = i2d_ASN1_TYPE(&type, &bytes);
  std::string text = "#";
  for (int i = 0; i < size; ++i) text += fmt::format("{:02x}", bytes[i]);
  OPENSSL_free(bytes);
  return text;
}

/// Java decodes every string as UTF-8, whatever its type, and replaces invalid bytes with U+FFFD.
std::string as_utf8(std::string_view bytes) {
  constexpr std::string_view kMark = "\xef\xbf\xbd";
  constexpr std::size_t kCharacterBytesMax = 4;
  std::string text;
  while (!bytes.empty()) {
    std::size_t size = 1;
    while (size <= kCharacterBytesMax && !is_utf8(bytes.substr(0, size))) ++size;
    const bool is_character = size <= std::min(kCharacterBytesMax, bytes.size());
    text += is_character ? bytes.substr(0, size) : kMark;
    bytes.remove_prefix(is_character ? size : 1);
  }
  return text;
}

std::string escaped(std::string_view value) {
  constexpr std::string_view kSpecial = ",=+<>#;\"\\";
  constexpr std::string_view kBlank = " \r";
  const auto first = std::min(value.find_first_not_of(kBlank), value.size());
  const auto last = value.find_last_not_of(kBlank);
  std::string text;
  for (std::size_t at = 0; at < value.size(); ++at) {
    const char c = value[at];
    if (c == '\0') {
      text += "\\00";
      continue;
    }
    const bool is_outer_blank = at < first || (last != std::string_view::npos && at > last);
    if (is_outer_blank || kSpecial.find(c) != std::string_view::npos) text += '\\';
    text += c;
  }
  return text;
}

std::string attribute_text(const X509_NAME_ENTRY& entry) {
  const auto& object = *X509_NAME_ENTRY_get_object(&entry);
  const auto& value = *X509_NAME_ENTRY_get_data(&entry);
  const auto keyword = keyword_of(OBJ_obj2nid(&object));
  if (keyword.empty()) return number_of(object) + "=" + hex_of(value);
  if (!is_text(ASN1_STRING_type(&value))) return fmt::format("{}={}", keyword, hex_of(value));
  const std::string_view bytes(reinterpret_cast<const char*>(ASN1_STRING_get0_data(&value)),
                               static_cast<std::size_t>(ASN1_STRING_length(&value)));
  return fmt::format("{}={}", keyword, escaped(as_utf8(bytes)));
}

}  // namespace

std::string name_text(const X509_NAME& name) {
  std::string text;
  std::string part;  // attributes of one set, with '+' between
  int set = -1;
  const auto end_part = [&] { text = text.empty() ? part : part + "," + text; };
  for (int i = 0; i < X509_NAME_entry_count(&name); ++i) {
    const auto& entry = *X509_NAME_get_entry(&name, i);
    if (X509_NAME_ENTRY_set(&entry) == set) {
      part += "+" + attribute_text(entry);
      continue;
    }
    if (set >= 0) end_part();
    set = X509_NAME_ENTRY_set(&entry);
    part = attribute_text(entry);
  }
  if (set >= 0) end_part();
  return text;
}

std::string subject_name(const X509& certificate) {
  return name_text(*X509_get_subject_name(&certificate));
}

}  // namespace millrace::node
