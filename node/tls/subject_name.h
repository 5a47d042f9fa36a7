#pragma once

#include <openssl/x509.h>

#include <string>

namespace millrace::node {

/// The subject of a certificate in the form of RFC 2253 as Java prints it, which is how rules of
/// access control that were made for Kafka name it: "CN=app,OU=Data,O=Example". It differs from
/// OpenSSL's own in which attributes have names, and in what is escaped.
std::string subject_name(const X509& certificate);
std::string name_text(const X509_NAME& name);

}  // namespace millrace::node
