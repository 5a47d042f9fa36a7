#pragma once

#include <openssl/x509.h>

#include <string>

namespace millrace::node {

/// Returns the subject of a certificate in the RFC 2253 form that Java prints, which ACLs written
/// for Kafka use: "CN=app,OU=Data,O=Example". It differs from OpenSSL's form in which attributes
/// have names, and in what is escaped.
std::string subject_name(const X509& certificate);
std::string name_text(const X509_NAME& name);

}  // namespace millrace::node
