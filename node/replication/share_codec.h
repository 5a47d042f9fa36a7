#pragma once

#include "node/replication/part_reader.h"

namespace millrace::replication::v1 {
class Share;
}

/// The part of a replication frame that carries a ShareMessage.
namespace millrace::node {

/// Both leave the fields that all parts have, and a batch of dead letters, to the caller.
void put_share(const broker::ShareMessage& from, replication::v1::Share& to);
broker::ShareMessage share_message_of(const replication::v1::Share& from, PartReader& read);

}  // namespace millrace::node
