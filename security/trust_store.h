#pragma once

struct x509_store_st;  // X509_STORE

namespace millrace {

/// Makes OpenSSL use a store as Java uses a trust store: each certificate in it is trusted, whether
/// or not it is a root, and of several authorities with one name the one that has signed counts.
void trust_as_java_does(x509_store_st* store);

}  // namespace millrace
