#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "broker/coordination/log_records.h"
#include "broker/transactions/transaction.h"

/// The records of __transaction_state, as Kafka's own tools read them. Layout:
/// docs/formats/transactions.md.
namespace millrace::broker {

struct TransactionRecord {
  std::string transactional_id;
  std::optional<Transaction> transaction;  // not set: the id has expired

  friend bool operator==(const TransactionRecord&, const TransactionRecord&) = default;
};

/// `transaction` is null for an id that has expired.
KeyedRecord encode_transaction_record(const std::string& transactional_id,
                                      const Transaction* transaction);
/// Errors: kMalformed.
Result<TransactionRecord> decode_transaction_record(ByteView key, std::optional<ByteView> value);

}  // namespace millrace::broker
