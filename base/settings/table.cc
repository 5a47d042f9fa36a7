#include <algorithm>
#include <limits>

#include "base/settings/settings_table.h"

namespace millrace {
namespace {

using enum SettingType;
using enum SettingScope;
using enum SettingEffect;

constexpr double kInfinite = std::numeric_limits<double>::infinity();
constexpr double kIntMax = 2147483647;
constexpr SettingRange kAny{};
constexpr SettingRange kFromMinusOne{-1, kInfinite};
constexpr SettingRange kFromZero{0, kInfinite};
constexpr SettingRange kFromOne{1, kInfinite};

// clang-format off: a table
constexpr SettingSpec kSettings[] = {
  // Identity
  {"process.roles", kList, "", kNode, kWorks, "Empty, or broker,controller: every node is both, and one role alone is refused."},
  {"node.id", kInt, "1", kNode, kWorks, "The node's number, unique in the cluster.", {0, kIntMax}, "", "none"},
  {"broker.id", kInt, "", kNode, kWorks, "Kafka's old name of node.id, used where that is not set; negative: not set.", kAny, "", "-1"},
  {"broker.rack", kString, "", kNode, kWorks, "Rack or availability zone of the node, reported to clients."},
  {"controller.quorum.voters", kList, "", kNode, kWorks, "Where the first voters of the metadata quorum are found: ID@HOST:PORT of their controller listeners. The current voters are stored in the metadata."},
  {"controller.quorum.bootstrap.servers", kList, "", kNode, kWorks, "Where to look for the metadata quorum: HOST:PORT of controller listeners. Without it and controller.quorum.voters a node forms a quorum of its own."},
  {"controller.quorum.auto.join.enable", kBool, "false", kNode, kWorks, "Whether a controller that is not a voter joins the voters by itself once it has caught up."},
  {"controller.quorum.fetch.timeout.ms", kInt, "2000", kNode, kWorks, "A voter that has not heard from the quorum's leader for this long starts an election. A leader without a majority resigns after 1.5 times as long. Less than 300 counts as 300."},
  {"controller.quorum.election.timeout.ms", kInt, "1000", kNode, kWorks, "How long a candidate waits for votes; twice as long after each election that times out, up to eight times. Less than 100 counts as 100."},
  {"controller.quorum.election.backoff.max.ms", kInt, "1000", kNode, kWorks, "Longest pause of a voter without a leader between two attempts to start an election. Less than 100 counts as 100."},
  {"controller.quorum.request.timeout.ms", kInt, "2000", kNode, kWorks, "How long the first attempt to connect to another node may take. Later attempts get up to five times as long, which is also how long a silent connection is kept. Values outside 400 to 60000 count as the nearer of these."},
  // Network
  {"listeners", kList, "PLAINTEXT://127.0.0.1:9092", kNode, kWorks, "Addresses to listen on: NAME://HOST:PORT. An empty host means all addresses, port 0 any free one.", kAny, "", "PLAINTEXT://:9092"},
  {"advertised.listeners", kList, "", kNode, kWorks, "Addresses that are advertised to clients. Empty: those of listeners."},
  {"listener.security.protocol.map", kString, "", kNode, kWorks, "Protocol of each listener: NAME:PROTOCOL with PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL.", kAny, "", "SASL_SSL:SASL_SSL,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT"},
  {"inter.broker.listener.name", kString, "", kNode, kNoEffect, "Listener for traffic between brokers."},
  {"security.inter.broker.protocol", kString, "PLAINTEXT", kNode, kNoEffect, "Protocol between brokers; here nodes have certificates of their own, see millrace.peer.tls.certificate.file."},
  {"controller.listener.names", kList, "", kNode, kWorks, "The listener for other nodes: the metadata quorum and replication. Not for clients."},
  {"num.network.threads", kInt, "3", kCluster, kNoEffect, "Threads of Kafka's network layer; see millrace.loops.", kFromOne},
  {"num.io.threads", kInt, "8", kCluster, kNoEffect, "Threads of Kafka's request handlers; see millrace.loops.", kFromOne},
  {"background.threads", kInt, "10", kCluster, kNoEffect, "Threads of Kafka's background work.", kFromOne},
  {"socket.send.buffer.bytes", kInt, "-1", kNode, kNoEffect, "Send buffer of a socket; here the system decides.", kFromMinusOne, "", "102400"},
  {"socket.receive.buffer.bytes", kInt, "-1", kNode, kNoEffect, "Receive buffer of a socket; here the system decides.", kFromMinusOne, "", "102400"},
  {"socket.request.max.bytes", kInt, "104857600", kNode, kWorks, "Largest request.", {1024, kIntMax}},
  {"socket.listen.backlog.size", kInt, "50", kNode, kNoEffect, "Connections that wait to be accepted.", kFromOne},
  {"queued.max.requests", kInt, "500", kNode, kNoEffect, "Requests that wait; here bytes bound them, see millrace.inflight.bytes.", kFromOne},
  {"queued.max.request.bytes", kLong, "-1", kNode, kNoEffect, "Bytes of requests that wait; see millrace.inflight.bytes.", kFromMinusOne},
  {"max.connections", kInt, "0", kCluster, kWorks, "Connections at a time; 0: as many as the limit of open files allows, and at most one for each 128 KiB of millrace.memory.bytes. Can begin with listener.name.NAME. to limit one listener.", kFromZero, "", "2147483647"},
  {"max.connections.per.ip", kInt, "2147483647", kCluster, kWorks, "Connections at a time from one address. With 0 in the node's file, only the addresses in max.connections.per.ip.overrides can connect.", kFromZero},
  {"max.connections.per.ip.overrides", kString, "", kCluster, kWorks, "Other values of max.connections.per.ip for single addresses: ADDRESS:COUNT,... An entry with a host name is skipped with a warning."},
  {"max.connection.creation.rate", kInt, "2147483647", kCluster, kWorks, "New connections per second; further ones wait to be accepted. Can begin with listener.name.NAME. to limit one listener.", kFromZero},
  {"quota.window.num", kInt, "11", kNode, kWorks, "With quota.window.size.seconds: a client that was idle may use their product in seconds of its quota at once.", {1}},
  {"quota.window.size.seconds", kInt, "1", kNode, kWorks, "See quota.window.num.", {1, 300}},
  {"controller.quota.window.num", kInt, "11", kNode, kWorks, "With controller.quota.window.size.seconds: a client that was idle may use their product in seconds of its controller_mutation_rate at once.", {1, 100000}},
  {"controller.quota.window.size.seconds", kInt, "1", kNode, kWorks, "See controller.quota.window.num.", {1, 3600}},
  {"connections.max.idle.ms", kLong, "600000", kNode, kWorks, "A connection without requests is closed after this long; negative: never."},
  // Log
  {"log.dirs", kList, "./millrace-data", kNode, kWorks, "Directory of the data. One only so far.", kAny, "", "none"},
  {"log.dir", kList, "", kNode, kWorks, "Used where log.dirs is not set.", kAny, "", "/tmp/kafka-logs"},
  {"metadata.log.dir", kString, "", kNode, kNoEffect, "Directory of the metadata log; here it is in log.dirs."},
  {"remote.log.storage.system.enable", kBool, "false", kNode, kWorks, "Whether topics may keep records in the bucket of millrace.s3.url."},
  {"log.local.retention.ms", kLong, "-2", kCluster, kWorks, "How long uploaded records also stay on disk; -2: until retention deletes them.", {-2, kInfinite}},
  {"remote.log.manager.copy.max.bytes.per.second", kLong, "9223372036854775807", kCluster, kWorks, "The rate at which a node uploads records, after the bucket's compression.", {1}},
  {"remote.log.manager.fetch.max.bytes.per.second", kLong, "9223372036854775807", kCluster, kWorks, "The rate at which a node reads records from the bucket.", {1}},
  {"log.local.retention.bytes", kLong, "-2", kCluster, kWorks, "Bytes of a tiered partition that also stay on disk; -2: all.", {-2, kInfinite}},
  {"cordoned.log.dirs", kList, "", kCluster, kWorks, "With *, the node gets no new replicas; see millrace node drain --cordon."},
  {"num.partitions", kInt, "1", kCluster, kWorks, "Partitions of a new topic that specifies no number.", {1, 100000}},
  {"default.replication.factor", kInt, "1", kCluster, kWorks, "Replicas of a new topic that specifies no number. Not set: 3, or as many as there are nodes.", {1, 32767}},
  {"min.insync.replicas", kInt, "1", kCluster, kWorks, "Replicas that have to be in sync for acks=all, in topics without a value of their own; all where a topic has fewer. Not set: 2 of three or more replicas, else 1.", kFromOne},
  {"auto.create.topics.enable", kBool, "false", kCluster, kWorks, "Whether using an unknown topic creates it.", kAny, "", "true"},
  {"delete.topic.enable", kBool, "true", kCluster, kWorks, "Whether topics can be deleted."},
  {"log.retention.ms", kLong, "", kCluster, kWorks, "How long records are kept; -1 for ever.", kFromMinusOne},
  {"log.retention.minutes", kInt, "", kCluster, kWorks, "Used where log.retention.ms is not set.", kFromMinusOne},
  {"log.retention.hours", kInt, "168", kCluster, kWorks, "Used where neither ms nor minutes is set.", kFromMinusOne},
  {"log.retention.bytes", kLong, "-1", kCluster, kWorks, "Bytes of a partition that are kept; -1 all.", kAny},
  {"log.retention.check.interval.ms", kLong, "30000", kCluster, kWorks, "How often retention is applied.", kFromOne, "", "300000"},
  {"log.segment.bytes", kInt, "1073741824", kCluster, kWorks, "Size of a segment file.", {14, kIntMax}},
  {"log.roll.ms", kLong, "", kCluster, kWorks, "Age at which a segment is closed.", kFromOne},
  {"log.roll.hours", kInt, "168", kCluster, kWorks, "Used where log.roll.ms is not set.", kFromOne},
  {"log.roll.jitter.ms", kLong, "", kCluster, kWorks, "Largest random jitter that is subtracted from log.roll.ms.", kFromZero},
  {"log.roll.jitter.hours", kInt, "0", kCluster, kWorks, "Used where log.roll.jitter.ms is not set.", kFromZero},
  {"log.cleaner.enable", kBool, "true", kCluster, kWorks, "Whether topics with cleanup.policy=compact are compacted."},
  {"log.cleaner.backoff.ms", kLong, "15000", kCluster, kWorks, "How often a node looks for a partition to compact.", kFromZero},
  {"log.cleaner.dedupe.buffer.size", kLong, "134217728", kCluster, kWorks, "Memory for the keys of the partition that is being compacted: 18 bytes each. A pass covers as many as fit. By default at most 1/16 of millrace.memory.bytes.", {1048576, kInfinite}},
  {"log.cleaner.threads", kInt, "1", kCluster, kNoEffect, "Threads that compact; here it is one.", kFromZero},
  {"log.cleaner.io.buffer.size", kInt, "524288", kCluster, kNoEffect, "Buffer of Kafka's compaction.", kFromZero},
  {"log.cleaner.io.buffer.load.factor", kDouble, "0.9", kCluster, kNoEffect, "How full Kafka's map of keys gets."},
  {"log.cleaner.io.max.bytes.per.second", kDouble, "100000000", kCluster, kWorks, "Limit for the bytes that compaction reads from the disk and writes per second.", kFromOne, "", "1.7976931348623157E308"},
  {"log.cleaner.min.compaction.lag.ms", kLong, "0", kCluster, kWorks, "Segments with younger records are not compacted.", kFromZero},
  {"log.cleaner.max.compaction.lag.ms", kLong, "9223372036854775807", kCluster, kWorks, "Compaction is due when a record has been uncompacted for this long.", kFromOne},
  {"log.cleaner.min.cleanable.ratio", kDouble, "0.5", kCluster, kWorks, "Compaction is due when this share of a log was never compacted.", {0, 1}},
  {"log.cleaner.delete.retention.ms", kLong, "86400000", kCluster, kWorks, "How long a tombstone (a record without a value) is kept once it is its key's only record.", kFromZero},
  {"log.cleanup.policy", kList, "delete", kCluster, kWorks, "delete: retention removes old records. compact: of the records with one key only the last stays.", kAny, "delete|compact"},
  {"log.segment.delete.delay.ms", kLong, "60000", kCluster, kNoEffect, "Time between renaming and removing a file.", kFromZero},
  {"log.flush.interval.messages", kLong, "9223372036854775807", kCluster, kNoEffect, "Records between two syncs; see millrace.durability.", kFromOne},
  {"max.decompressed.message.bytes", kInt, "2147483639", kNode, kNoEffect, "Limit for decompression; here a batch may expand to 256 MiB.", kFromZero},
  {"log.flush.interval.ms", kLong, "", kCluster, kNoEffect, "Time between two syncs; see millrace.durability.", kFromZero},
  {"log.index.interval.bytes", kInt, "4096", kCluster, kWorks, "Bytes between two entries of the offset index.", kFromZero},
  {"log.index.size.max.bytes", kInt, "10485760", kCluster, kWorks, "Size of an index; a full one closes its segment.", {4, kIntMax}},
  {"log.preallocate", kBool, "false", kCluster, kWorks, "Whether the disk space of a segment is reserved when it is made."},
  {"num.recovery.threads.per.data.dir", kInt, "2", kCluster, kNoEffect, "Threads that open logs at start.", kFromOne},
  {"message.max.bytes", kInt, "1048588", kCluster, kWorks, "Largest batch of records, compressed.", kFromZero},
  {"fetch.max.bytes", kInt, "57671680", kCluster, kWorks, "Most bytes in one fetch response.", {1024, kIntMax}},
  {"log.message.timestamp.type", kString, "CreateTime", kCluster, kWorks, "Whether records have the producer's timestamp or the broker's.", kAny, "CreateTime|LogAppendTime"},
  {"log.message.timestamp.before.max.ms", kLong, "9223372036854775807", kCluster, kWorks, "How far a timestamp may lie in the past.", kFromZero},
  {"log.message.timestamp.after.max.ms", kLong, "3600000", kCluster, kWorks, "How far a timestamp may lie in the future.", kFromZero},
  {"compression.type", kString, "producer", kCluster, kWorks, "Compression of stored records. producer keeps each batch as it came; otherwise the leader rewrites batches that have another codec, and all consumers need this one. Takes effect with millrace.version 5.", kAny, "producer|uncompressed|gzip|snappy|lz4|zstd"},
  {"compression.gzip.level", kInt, "-1", kCluster, kWorks, "Level at which the leader compresses with compression.type=gzip.", {-1, 9}},
  {"compression.lz4.level", kInt, "9", kCluster, kWorks, "Level at which the leader compresses with compression.type=lz4.", {1, 17}},
  {"compression.zstd.level", kInt, "3", kCluster, kWorks, "Level at which the leader compresses with compression.type=zstd.", {-131072, 22}},
  // Producers
  {"producer.id.expiration.ms", kInt, "86400000", kCluster, kWorks, "The state of an idle producer expires after this long.", kFromOne},
  {"producer.id.expiration.check.interval.ms", kInt, "600000", kCluster, kNoEffect, "How often Kafka checks for expired producers.", kFromOne},
  // Replication
  {"replica.lag.time.max.ms", kLong, "5000", kNode, kWorks, "A replica that lags this long leaves the ISR; after only 1.5 s if min.insync.replicas remain without it. Both limits grow while the leader's own disk is slow.", kFromOne, "", "30000"},
  {"num.replica.fetchers", kInt, "1", kCluster, kNoEffect, "Streams of replication.", kFromOne},
  {"unclean.leader.election.enable", kBool, "false", kCluster, kNoEffect, "Whether a replica that misses records may be elected automatically. It never is: an operator has to elect it, see millrace partition elect."},
  {"leader.replication.throttled.rate", kLong, "9223372036854775807", kCluster, kWorks, "Bytes per second that a node sends to replicas outside the ISR, for the partitions in leader.replication.throttled.replicas.", kFromZero},
  {"follower.replication.throttled.rate", kLong, "9223372036854775807", kCluster, kWorks, "Bytes per second that a node receives for its replicas in follower.replication.throttled.replicas while they are outside the ISR. The leaders apply it, so a value in a file has to be the same on all nodes.", kFromZero},
  {"replica.alter.log.dirs.io.max.bytes.per.second", kLong, "9223372036854775807", kCluster, kNoEffect, "Limit for moves between directories of one broker.", kFromZero},
  {"auto.leader.rebalance.enable", kBool, "true", kNode, kWorks, "Whether leadership goes back to the preferred replica by itself. The value of the quorum's leader applies."},
  {"replica.selector.class", kString, "", kCluster, kWorks, "Which replica consumers read from: the leader, or with org.apache.kafka.common.replica.RackAwareReplicaSelector an in-sync one in the rack that they name in client.rack."},
  {"broker.session.timeout.ms", kInt, "6000", kNode, kWorks, "A broker that sends no heartbeat for this long is fenced. Its lease as a leader ends after 3 s, or after this time if that is shorter. Use the same value on all nodes.", kFromOne, "", "9000"},
  {"broker.heartbeat.interval.ms", kInt, "500", kNode, kWorks, "Time between two heartbeats of a broker; at most a third of its lease.", kFromOne, "", "2000"},
  {"controlled.shutdown.enable", kBool, "true", kNode, kNoEffect, "Whether a stopping node hands over its leaderships first; here it does."},
  // Groups
  {"offsets.topic.replication.factor", kInt, "3", kCluster, kWorks, "Replicas of __consumer_offsets when it is created, or as many as there are nodes.", {1, 32767}},
  {"offsets.topic.num.partitions", kInt, "50", kCluster, kWorks, "Partitions of __consumer_offsets when it is created.", {1, 10000}},
  {"offsets.topic.segment.bytes", kInt, "104857600", kCluster, kWorks, "Size of a segment of __consumer_offsets when it is created.", {14, kIntMax}},
  {"offsets.retention.minutes", kInt, "10080", kNode, kWorks, "A committed offset expires this long after its group last had members or committed it, unless records are left to read.", kFromOne},
  {"millrace.offsets.retention.max.ms", kLong, "-1", kNode, kWorks, "A committed offset expires after this long even if records are left to read, but not before offsets.retention.minutes; -1: never. Groups in millrace.retention.groups are exempt.", kFromMinusOne},
  {"offsets.retention.check.interval.ms", kLong, "600000", kNode, kWorks, "How often the coordinator checks for expired offsets.", kFromOne},
  {"offset.metadata.max.bytes", kInt, "4096", kNode, kWorks, "Metadata that a client may store with an offset.", kFromZero},
  {"group.initial.rebalance.delay.ms", kInt, "500", kNode, kWorks, "How long a new group waits for members that start at the same time.", kFromZero, "", "3000"},
  {"group.min.session.timeout.ms", kInt, "6000", kNode, kWorks, "Shortest session.timeout.ms of a member.", kFromZero},
  {"group.max.session.timeout.ms", kInt, "1800000", kNode, kWorks, "Longest session.timeout.ms of a member.", kFromZero},
  {"group.max.size", kInt, "10000", kNode, kWorks, "Members of a classic group; more are refused.", kFromOne, "", "2147483647"},
  {"group.consumer.session.timeout.ms", kInt, "45000", kNode, kWorks, "A member with group.protocol=consumer that is silent for this long is removed.", kFromOne},
  {"group.consumer.heartbeat.interval.ms", kInt, "5000", kNode, kWorks, "How often a member with group.protocol=consumer sends a heartbeat; half of the session timeout at most.", kFromOne},
  {"group.consumer.assignment.interval.ms", kInt, "1000", kNode, kWorks, "Shortest time between two target assignments of a group with group.protocol=consumer.", kFromZero},
  {"group.consumer.min.session.timeout.ms", kInt, "1", kNode, kWorks, "Shortest session timeout that a single group may be given.", kFromOne, "", "45000"},
  {"group.consumer.max.session.timeout.ms", kInt, "2147483647", kNode, kWorks, "Longest session timeout that a single group may be given.", kFromOne, "", "60000"},
  {"group.consumer.min.heartbeat.interval.ms", kInt, "1", kNode, kWorks, "Shortest heartbeat interval that a single group may be given.", kFromOne, "", "5000"},
  {"group.consumer.max.heartbeat.interval.ms", kInt, "2147483647", kNode, kWorks, "Longest heartbeat interval that a single group may be given.", kFromOne, "", "15000"},
  {"group.consumer.min.assignment.interval.ms", kInt, "0", kNode, kWorks, "Shortest assignment interval that a single group may be given.", kFromZero},
  {"group.consumer.max.assignment.interval.ms", kInt, "2147483647", kNode, kWorks, "Longest assignment interval that a single group may be given.", kFromZero, "", "15000"},
  {"group.consumer.regex.refresh.interval.ms", kInt, "600000", kNode, kWorks, "How often a subscription's pattern is matched again although topics and ACLs are the same.", kFromOne},
  {"group.consumer.assignors", kList, "uniform,range", kNode, kWorks, "Assignors that members may name; the first is the default. Kafka's class names of these two work, other classes are ignored."},
  {"group.consumer.max.size", kInt, "10000", kNode, kWorks, "Members of a group with group.protocol=consumer; more are refused.", kFromOne, "", "2147483647"},
  {"group.consumer.migration.policy", kString, "bidirectional", kNode, kWorks, "In which direction a group with members changes its protocol; upgrade is from classic to consumer.", kAny, "bidirectional|upgrade|downgrade|disabled|BIDIRECTIONAL|UPGRADE|DOWNGRADE|DISABLED"},
  {"group.share.session.timeout.ms", kInt, "45000", kNode, kWorks, "A member of a share group that is silent for this long is removed.", kFromOne},
  {"group.share.min.session.timeout.ms", kInt, "1", kNode, kWorks, "Lowest session timeout that a single share group may be given.", kFromOne, "", "45000"},
  {"group.share.max.session.timeout.ms", kInt, "2147483647", kNode, kWorks, "Highest session timeout that a single share group may be given.", kFromOne, "", "60000"},
  {"group.share.heartbeat.interval.ms", kInt, "5000", kNode, kWorks, "How often a member of a share group sends a heartbeat; half of the session timeout at most.", kFromOne},
  {"group.share.min.heartbeat.interval.ms", kInt, "1", kNode, kWorks, "Lowest heartbeat interval that a single share group may be given.", kFromOne, "", "5000"},
  {"group.share.max.heartbeat.interval.ms", kInt, "2147483647", kNode, kWorks, "Highest heartbeat interval that a single share group may be given.", kFromOne, "", "15000"},
  {"group.share.record.lock.duration.ms", kInt, "30000", kNode, kWorks, "How long a member of a share group may hold a record before another one gets it.", kFromOne},
  {"group.share.min.record.lock.duration.ms", kInt, "1", kNode, kWorks, "Lowest lock duration that a single share group may be given.", kFromOne, "", "15000"},
  {"group.share.max.record.lock.duration.ms", kInt, "2147483647", kNode, kWorks, "Highest lock duration that a single share group may be given.", kFromOne, "", "60000"},
  {"group.share.delivery.count.limit", kInt, "5", kNode, kWorks, "Deliveries of a record to a share group, after which it is given up.", {1, 1000}},
  {"group.share.min.delivery.count.limit", kInt, "1", kNode, kWorks, "Lowest delivery limit that a single share group may be given.", {1, 1000}, "", "2"},
  {"group.share.max.delivery.count.limit", kInt, "1000", kNode, kWorks, "Highest delivery limit that a single share group may be given.", {1, 1000}, "", "10"},
  {"group.share.partition.max.record.locks", kInt, "2000", kNode, kWorks, "Records of one partition that a share group may have received and not finished.", {1, 10000}},
  {"group.share.min.partition.max.record.locks", kInt, "1", kNode, kWorks, "Lowest limit on record locks that a single share group may be given.", {1, 10000}, "", "100"},
  {"group.share.max.partition.max.record.locks", kInt, "10000", kNode, kWorks, "Highest limit on record locks that a single share group may be given.", {1, 10000}, "", "4000"},
  {"group.share.max.size", kInt, "1000", kNode, kWorks, "Members of a share group; more are refused.", {1, 10000}, "", "200"},
  {"group.share.max.share.sessions", kInt, "2000", kNode, kWorks, "Members of share groups that fetch from this node; more are refused.", kFromOne},
  {"millrace.group.share.auto.offset.reset", kString, "latest", kNode, kWorks, "Where a share group starts in a partition, unless it has its own share.auto.offset.reset.", kAny, "latest|earliest"},
  {"millrace.group.share.isolation.level", kString, "read_uncommitted", kNode, kWorks, "Whether a share group gets records of open and aborted transactions, unless it has its own share.isolation.level.", kAny, "read_uncommitted|read_committed"},
  {"millrace.group.share.renew.acknowledge.enable", kBool, "true", kNode, kWorks, "Whether the members of a share group may renew their locks, unless it has its own share.renew.acknowledge.enable."},
  {"millrace.group.errors.deadletterqueue.copy.record.enable", kBool, "false", kNode, kWorks, "Whether dead letters have the key and value of their records, unless the share group has its own errors.deadletterqueue.copy.record.enable."},
  {"errors.deadletterqueue.topic.name.prefix", kString, "dlq.", kNode, kWorks, "What the name of a share group's dead-letter topic has to begin with."},
  {"errors.deadletterqueue.auto.create.topics.enable", kBool, "false", kNode, kWorks, "Whether the first dead letter of a share group creates its topic."},
  {"share.coordinator.state.topic.replication.factor", kInt, "3", kNode, kWorks, "Replicas of __share_group_state when it is created, or as many as there are nodes.", {1, 32767}},
  {"share.coordinator.state.topic.min.isr", kInt, "2", kNode, kWorks, "min.insync.replicas of __share_group_state when it is created.", kFromOne},
  {"share.coordinator.state.topic.num.partitions", kInt, "50", kNode, kWorks, "Partitions of __share_group_state when it is created.", {1, 10000}},
  {"share.coordinator.state.topic.segment.bytes", kInt, "104857600", kNode, kWorks, "Size of a segment of __share_group_state when it is created.", {14, kIntMax}},
  // Transactions
  {"transaction.max.timeout.ms", kInt, "900000", kNode, kWorks, "Longest transaction.timeout.ms of a producer.", kFromOne},
  {"transactional.id.expiration.ms", kInt, "604800000", kNode, kWorks, "A transactional id without a transaction for this long expires.", kFromOne},
  {"transaction.state.log.replication.factor", kInt, "3", kNode, kWorks, "Replicas of __transaction_state when it is created, or as many as there are nodes.", {1, 32767}},
  {"transaction.state.log.min.isr", kInt, "2", kNode, kWorks, "min.insync.replicas of __transaction_state when it is created.", kFromOne},
  {"transaction.state.log.num.partitions", kInt, "50", kNode, kWorks, "Partitions of __transaction_state when it is created.", {1, 10000}},
  {"transaction.state.log.segment.bytes", kInt, "104857600", kNode, kWorks, "Size of a segment of __transaction_state when it is created.", {14, kIntMax}},
  // Security
  {"authorizer.class.name", kString, "", kNode, kWorks, "org.apache.kafka.metadata.authorizer.StandardAuthorizer: the cluster's ACLs decide what clients may do. Empty: every request is allowed."},
  {"super.users", kString, "", kNode, kWorks, "Principals that may do everything, whatever the ACLs say, separated by semicolons: User:admin;User:ops."},
  {"allow.everyone.if.no.acl.found", kBool, "false", kNode, kWorks, "Whether everybody may use a resource for which there is no ACL at all."},
  {"principal.builder.class", kString, "", kNode, kNoEffect, "Java code that derives principals from certificates. Kafka's default class is accepted; another is refused where a listener has TLS or SASL."},
  {"delegation.token.secret.key", kPassword, "", kNode, kNoEffect, "Key of delegation tokens."},
  // TLS for clients. Each can begin with listener.name.NAME. and then holds for that listener.
  {"ssl.keystore.location", kString, "", kNode, kWorks, "File with the certificate chain and the key of the listeners for clients: PEM, PKCS12 or JKS. Read again when it changes."},
  {"ssl.keystore.password", kPassword, "", kNode, kWorks, "Password of that file, if it is PKCS12 or JKS."},
  {"ssl.keystore.type", kString, "JKS", kNode, kWorks, "Not needed: the content of the key store determines its type."},
  {"ssl.keystore.certificate.chain", kPassword, "", kNode, kWorks, "The certificate chain itself as PEM, in place of a file."},
  {"ssl.keystore.key", kPassword, "", kNode, kWorks, "The key itself as PEM, in place of a file."},
  {"ssl.key.password", kPassword, "", kNode, kWorks, "Password of the key."},
  {"ssl.truststore.location", kString, "", kNode, kWorks, "File with the CAs that are trusted for client certificates: PEM, PKCS12 or JKS. Read again when it changes."},
  {"ssl.truststore.password", kPassword, "", kNode, kWorks, "Password of that file, if it is PKCS12 or JKS."},
  {"ssl.truststore.type", kString, "JKS", kNode, kWorks, "Not needed: the content of the trust store determines its type."},
  {"ssl.truststore.certificates", kPassword, "", kNode, kWorks, "The trusted CA certificates themselves as PEM, in place of a file."},
  {"ssl.client.auth", kString, "none", kNode, kWorks, "Whether clients present a certificate: required, they must; requested, they may. On SASL_SSL listeners only the value with listener.name.NAME. counts.", kAny, "none|requested|required"},
  {"ssl.enabled.protocols", kList, "TLSv1.2,TLSv1.3", kNode, kWorks, "Versions of TLS that clients may use."},
  {"ssl.cipher.suites", kList, "", kNode, kWorks, "Cipher suites that clients may use, by their standard or OpenSSL names; empty: what OpenSSL considers safe."},
  {"ssl.principal.mapping.rules", kString, "DEFAULT", kNode, kWorks, "How the subject of a client's certificate becomes the name of a user: RULE:PATTERN/REPLACEMENT/[LU] or DEFAULT, with commas between; the first rule that matches applies. A client that matches none is disconnected."},
  {"ssl.engine.factory.class", kString, "", kNode, kNoEffect, "Java code that speaks TLS. Refused where a listener has TLS."},
  // SASL. Those that begin with sasl., and connections.max.reauth.ms, can begin with listener.name.NAME., too.
  {"sasl.enabled.mechanisms", kList, "SCRAM-SHA-256,SCRAM-SHA-512,PLAIN", kNode, kWorks, "Mechanisms that clients can authenticate with at SASL listeners: those of the default, and OAUTHBEARER.", kAny, "", "GSSAPI"},
  {"sasl.jaas.config", kPassword, "", kNode, kWorks, "More users for PLAIN, user_NAME=\"PASSWORD\" each, as Kafka has them. The cluster's own users can use PLAIN in any case."},
  {"sasl.server.callback.handler.class", kString, "", kNode, kWorks, "Only the name of Kafka's own OAuthBearerValidatorCallbackHandler is accepted, whose checks always apply here. Other Java code is refused.", kAny,
   "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler|org.apache.kafka.common.security.oauthbearer.secured.OAuthBearerValidatorCallbackHandler"},
  {"sasl.oauthbearer.jwks.endpoint.url", kString, "", kNode, kWorks, "Where the identity provider's public keys are, as a JSON Web Key Set: an https, http or file URL. Required for OAUTHBEARER."},
  {"sasl.oauthbearer.jwks.endpoint.refresh.ms", kLong, "3600000", kNode, kWorks, "How often the keys are fetched again. A token with an unknown key id makes the node fetch them at once.", {1000, 31536000000}},
  {"sasl.oauthbearer.jwks.endpoint.retry.backoff.ms", kLong, "100", kNode, kWorks, "The wait after a failed fetch of the keys. It doubles with each failure, and is at least 1 s here.", {0, 86400000}},
  {"sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms", kLong, "10000", kNode, kWorks, "The longest wait after a failed fetch of the keys.", {0, 86400000}},
  {"sasl.oauthbearer.expected.issuer", kString, "", kNode, kWorks, "The iss claim that a token must have. Required for OAUTHBEARER."},
  {"sasl.oauthbearer.expected.audience", kList, "", kNode, kWorks, "A token must have one of these in its aud claim. Required for OAUTHBEARER, unless the next setting waives it."},
  {"sasl.oauthbearer.allow.unverified.audience", kBool, "false", kNode, kWorks, "Whether OAUTHBEARER may run without an expected audience, for providers whose tokens have none."},
  {"sasl.oauthbearer.jwt.validator.class", kString, "", kNode, kWorks, "A listener with OAUTHBEARER accepts only Kafka's own DefaultJwtValidator and BrokerJwtValidator, whose checks always apply here."},
  {"sasl.oauthbearer.sub.claim.name", kString, "sub", kNode, kWorks, "The claim with the user's name: the principal is User:NAME."},
  {"sasl.oauthbearer.clock.skew.seconds", kInt, "30", kNode, kWorks, "By how much the identity provider's clock may differ from the node's.", {0, 86400}},
  {"sasl.oauthbearer.jwks.endpoint.ca.location", kString, "", kNode, kWorks, "Millrace's own: a PEM file with the CAs to trust for an https URL of the keys, instead of the system's."},
  {"sasl.oauthbearer.issuers", kList, "", kNode, kWorks, "Millrace's own: the names of further issuers to trust, at most 64 on a node. Each has its own settings, which begin with sasl.oauthbearer.issuer.NAME. instead of sasl.oauthbearer., and inherits none."},
  {"sasl.oauthbearer.subject.prefix", kString, "", kNode, kWorks, "Millrace's own: the claim with the user's name has to begin with this. A named issuer needs this setting or the next."},
  {"sasl.oauthbearer.user.prefix", kString, "", kNode, kWorks, "Millrace's own, and only for a named issuer: this is put in front of the names of its users."},
  {"connections.max.reauth.ms", kLong, "0", kNode, kWorks, "How long an authenticated session lasts; 0: as long as the connection. Clients can reauthenticate on the same connection. With listener.name.NAME.MECHANISM. in front it applies to one mechanism."},
  {"connection.failed.authentication.delay.ms", kInt, "100", kNode, kWorks, "Delay before the response to a failed authentication.", kFromZero},
  // Ours
  {"millrace.durability", kString, "fsync", kCluster, kWorks, "What an acknowledgement means: fsync, the records survive a power cut; memory, as Kafka does, they may not.", kAny, "fsync|memory", "memory"},
  {"millrace.client.racks", kList, "", kCluster, kWorks, "The racks of clients without client.rack: SUBNET=RACK,... From millrace.version 5 on, consumers that are known to recover from a lost follower read from the in-sync replica in their rack."},
  {"millrace.replication.compression", kString, "between-racks", kCluster, kWorks, "Where leaders compress the records for followers, from millrace.version 5 on. between-racks needs broker.rack on both nodes.", kAny, "between-racks|always|never"},
  {"millrace.validate.records", kBool, "false", kCluster, kWorks, "Whether the records of compressed batches are checked, too; those of others always are."},
  {"millrace.http.listener", kString, "127.0.0.1:9644", kNode, kWorks, "HOST:PORT of the console, /metrics and health; empty: none."},
  {"millrace.http.tls.enable", kBool, "false", kNode, kWorks, "Whether that port also speaks TLS, with the ssl.* settings; those that begin with listener.name.http. go first."},
  {"millrace.http.public.paths", kList, "/healthz,/readyz,/metrics,/debug/state", kNode, kWorks, "The paths that need no login; /metrics includes those below it. The last two show the names of all topics and groups.", kAny, "/healthz|/readyz|/metrics|/debug/state"},
  {"millrace.console.records", kBool, "false", kNode, kWorks, "Whether the console shows records to those who may read the topic. Without a login, that is everybody who reaches the HTTP port."},
  {"millrace.console.hosts", kList, "", kNode, kWorks, "Host names at which the console shows records, besides IP addresses, localhost and the node's advertised hosts."},
  {"millrace.console.schema.registry.url", kString, "", kNode, kWorks, "The schema registry with which the console decodes records; empty: none."},
  {"millrace.console.schema.registry.user.info", kPassword, "", kNode, kWorks, "USER:PASSWORD for that registry."},
  {"millrace.console.schema.registry.ca.file", kString, "", kNode, kWorks, "PEM file with the CAs of that registry; empty: the system's."},
  {"millrace.peer.tls.certificate.file", kString, "", kNode, kWorks, "This node's certificate for other nodes, PEM, as millrace tls issue writes it. Read again when it changes, as are the next two."},
  {"millrace.peer.tls.key.file", kString, "", kNode, kWorks, "The key of that certificate, PEM."},
  {"millrace.peer.tls.ca.file", kString, "", kNode, kWorks, "The CA that has issued the certificates of all nodes, PEM."},
  {"millrace.peer.plaintext", kString, "", kNode, kWorks, "allow: nodes talk to each other without TLS, and anybody who reaches the port is taken for a node. For tests alone.", kAny, "|allow"},
  {"millrace.loops", kInt, "0", kNode, kWorks, "Event loops; 0: one for each core that the CPU set and quota allow, but at most one for each 64 MiB of millrace.memory.bytes.", {0, 1024}},
  {"millrace.io.threads", kInt, "8", kNode, kWorks, "Threads that sync files and read what is not in memory.", {1, 256}},
  {"millrace.journal.bytes", kLong, "134217728", kNode, kWorks, "Size of each of the two journal files of the data directory. A checkpoint follows each filled file and syncs two files for each active partition, so larger files save disk operations. A start after a crash reads both, so by default it is at most 1/8 of millrace.memory.bytes.", {1048576, 1099511627776.0}},
  {"millrace.memory.bytes", kLong, "0", kNode, kWorks, "The node's memory limit, without the page cache; at least 128 MiB. Budgets that are not set shrink with it. 0: the limit of the container, or the machine's memory.", kFromZero},
  {"millrace.producers.bytes", kLong, "256000000", kNode, kWorks, "Memory for the producers that all replicas remember, 384 bytes each. By default at most 1/16 of millrace.memory.bytes.", {1048576, kInfinite}},
  {"millrace.groups.bytes", kLong, "4294967296", kNode, kWorks, "Memory for the members and offsets of the groups that the node coordinates. By default at most 1/8 of millrace.memory.bytes.", {1048576, kInfinite}},
  {"millrace.inflight.bytes", kLong, "268435456", kNode, kWorks, "Bytes of requests and responses in memory; at this limit clients wait. By default at most 1/4 of millrace.memory.bytes.", {1048576, kInfinite}},
  {"millrace.connection.inflight.bytes", kLong, "8388608", kNode, kWorks, "Bytes of unanswered requests, or of unsent responses, above which one connection starts no further request; at least 1024. A single request may be larger.", {1024, kInfinite}},
  {"millrace.capacity.disk.bytes.per.second", kLong, "0", kCluster, kWorks, "What the data directory's disk can sustain, reads and writes together. Readers of old records are limited to what appends leave of it, commit rounds are paced above a quarter of it, and millrace_capacity_used_ratio refers to it; 0: not known, no limit.", kFromZero},
  {"millrace.capacity.network.bytes.per.second", kLong, "0", kCluster, kWorks, "What the network can sustain in each direction, for millrace_capacity_used_ratio; 0: not known. Limits nothing.", kFromZero},
  {"millrace.partitions.max", kInt, "10000", kCluster, kWorks, "Partitions of the node; more are refused.", {1, 1000000}},
  {"millrace.producers.per.partition.max", kInt, "10000", kCluster, kWorks, "Producers that a partition remembers.", kFromOne},
  {"millrace.conditions.index.bytes", kLong, "67108864", kCluster, kWorks, "Memory of each event loop for the recent keys of topics with millrace.conditions, at most about 26 bytes for a record. By default all loops together get at most 1/16 of millrace.memory.bytes.", {1024, kInfinite}},
  {"millrace.conditions.lookback.bytes", kLong, "268435456", kCluster, kWorks, "How much of the end of a partition its leader reads at most, to check a condition on a key.", kFromZero},
  {"millrace.index.cache.bytes", kLong, "536870912", kCluster, kWorks, "Memory of a node for the indexes and checksums of segments, active ones included. By default at most 1/16 of millrace.memory.bytes.", kFromZero},
  {"millrace.s3.url", kString, "", kNode, kWorks, "The bucket for tiered storage, as s3://BUCKET or s3://BUCKET/PREFIX; the same on all nodes."},
  {"millrace.s3.region", kString, "", kNode, kWorks, "The bucket's region."},
  {"millrace.s3.endpoint", kString, "", kNode, kWorks, "The URL of an S3 server other than AWS, or of AWS's FIPS endpoint; without the bucket."},
  {"millrace.s3.addressing", kString, "auto", kNode, kWorks, "Whether requests name the bucket in the path or in the host name. By default it is in the path for millrace.s3.endpoint, and if it has a dot.", kAny, "auto|path|virtual"},
  {"millrace.s3.encryption", kString, "", kNode, kWorks, "The server-side encryption that each PUT requests, for policies that require the header. By default the bucket decides.", kAny, "AES256|aws:kms|aws:kms:dsse"},
  {"millrace.s3.kms.key.id", kString, "", kNode, kWorks, "The id, alias or ARN of the KMS key that each PUT names."},
  {"millrace.tier.memory.bytes", kLong, "268435456", kNode, kWorks, "Memory for uploads and for the cache of remote reads. A data object has an eighth of it, and at most 32 MiB.", {1048576, kInfinite}},
  {"millrace.backup.interval.ms", kLong, "300000", kCluster, kWorks, "The time between two backups, once the cluster uses its bucket.", {1000, 21600000}},
  {"millrace.backup.keep.ms", kLong, "345600000", kCluster, kWorks, "How long backups are kept, and with them deleted records; at most for 20,000 backups.", {1000, 315360000000}},
  {"millrace.tier.new.topics", kBool, "false", kCluster, kWorks, "Whether new topics get remote.storage.enable=true, unless their creator sets it."},
  {"millrace.tier.upload.interval.ms", kLong, "300000", kCluster, kWorks, "Records that do not fill a data object are uploaded after this time, or after local.retention.ms if that is shorter.", {0, 86400000}},
  {"millrace.mirror.sources.dir", kString, "/etc/millrace/mirrors", kNode, kWorks, "Directory with a Kafka client file NAME.properties for each mirror: the address and the credentials of its source."},
  {"millrace.scrub.interval.ms", kLong, "604800000", kCluster, kWorks, "Every replica is read from the disk and checked within this time; 0: never.", {0, 31536000000}},
  {"millrace.scrub.bytes.per.second", kLong, "20000000", kCluster, kWorks, "Limit for the bytes that the scrubber of a node reads per second.", kFromOne},
  {"millrace.slow.disk.threshold.ms", kInt, "100", kNode, kWorks, "A node whose syncs take longer than this, and five times as long as those of the others, gives up its leaderships and leaves the ISR where it is not needed; 0: never.", kFromZero},
  {"millrace.demoted", kBool, "false", kCluster, kWorks, "Whether the node leads only where no other can; see millrace node demote."},
  {"millrace.fast.fence.enable", kBool, "true", kNode, kWorks, "Whether a node whose process is proven dead is fenced as a broker and replaced as the quorum leader at once; off: only after its session timeout, and after an election timeout. Switch it off where a proxy or address translation answers for nodes."},
  {"millrace.log.level", kString, "info", kCluster, kWorks, "Least severe lines that are logged.", kAny, "debug|info|warn|error"},
  // Topic settings
  {"cleanup.policy", kList, "delete", kTopic, kWorks, "delete: retention removes old records. compact: of the records with one key only the last stays.", kAny, "delete|compact", "", {{{"log.cleanup.policy"}}}},
  {"retention.ms", kLong, "604800000", kTopic, kWorks, "How long records are kept; -1 for ever.", kFromMinusOne, "", "", {{{"log.retention.ms"}, {"log.retention.minutes", 60000}, {"log.retention.hours", 3600000}}}},
  {"retention.bytes", kLong, "-1", kTopic, kWorks, "Bytes of a partition that are kept; -1 all.", kAny, "", "", {{{"log.retention.bytes"}}}},
  {"segment.bytes", kInt, "1073741824", kTopic, kWorks, "Size of a segment file.", {14, kIntMax}, "", "", {{{"log.segment.bytes"}}}},
  {"segment.ms", kLong, "604800000", kTopic, kWorks, "Age at which a segment is closed.", kFromOne, "", "", {{{"log.roll.ms"}, {"log.roll.hours", 3600000}}}},
  {"segment.jitter.ms", kLong, "0", kTopic, kWorks, "Largest random jitter that is subtracted from segment.ms.", kFromZero, "", "", {{{"log.roll.jitter.ms"}, {"log.roll.jitter.hours", 3600000}}}},
  {"segment.index.bytes", kInt, "10485760", kTopic, kWorks, "Size of an index; a full one closes its segment.", {4, kIntMax}, "", "", {{{"log.index.size.max.bytes"}}}},
  {"min.insync.replicas", kInt, "1", kTopic, kWorks, "Replicas that have to be in sync for acks=all; all where there are fewer. Set nowhere: 2 of three or more replicas, else 1.", kFromOne, "", "", {{{"min.insync.replicas"}}}},
  {"max.message.bytes", kInt, "1048588", kTopic, kWorks, "Largest batch of records, compressed.", kFromZero, "", "", {{{"message.max.bytes"}}}},
  {"compression.type", kString, "producer", kTopic, kWorks, "Compression of stored records. producer keeps each batch as it came; otherwise the leader rewrites batches that have another codec, and all consumers need this one. Takes effect with millrace.version 5.", kAny, "producer|uncompressed|gzip|snappy|lz4|zstd", "", {{{"compression.type"}}}},
  {"compression.gzip.level", kInt, "-1", kTopic, kWorks, "Level at which the leader compresses with compression.type=gzip.", {-1, 9}, "", "", {{{"compression.gzip.level"}}}},
  {"compression.lz4.level", kInt, "9", kTopic, kWorks, "Level at which the leader compresses with compression.type=lz4.", {1, 17}, "", "", {{{"compression.lz4.level"}}}},
  {"compression.zstd.level", kInt, "3", kTopic, kWorks, "Level at which the leader compresses with compression.type=zstd.", {-131072, 22}, "", "", {{{"compression.zstd.level"}}}},
  {"message.timestamp.type", kString, "CreateTime", kTopic, kWorks, "Whether records have the producer's timestamp or the broker's.", kAny, "CreateTime|LogAppendTime", "", {{{"log.message.timestamp.type"}}}},
  {"message.timestamp.before.max.ms", kLong, "9223372036854775807", kTopic, kWorks, "How far a timestamp may lie in the past.", kFromZero, "", "", {{{"log.message.timestamp.before.max.ms"}}}},
  {"message.timestamp.after.max.ms", kLong, "3600000", kTopic, kWorks, "How far a timestamp may lie in the future.", kFromZero, "", "", {{{"log.message.timestamp.after.max.ms"}}}},
  {"min.compaction.lag.ms", kLong, "0", kTopic, kWorks, "Segments with younger records are not compacted.", kFromZero, "", "", {{{"log.cleaner.min.compaction.lag.ms"}}}},
  {"max.compaction.lag.ms", kLong, "9223372036854775807", kTopic, kWorks, "Compaction is due when a record has been uncompacted for this long.", kFromOne, "", "", {{{"log.cleaner.max.compaction.lag.ms"}}}},
  {"min.cleanable.dirty.ratio", kDouble, "0.5", kTopic, kWorks, "Compaction is due when this share of a log was never compacted.", {0, 1}, "", "", {{{"log.cleaner.min.cleanable.ratio"}}}},
  {"delete.retention.ms", kLong, "86400000", kTopic, kWorks, "How long a tombstone (a record without a value) is kept once it is its key's only record.", kFromZero, "", "", {{{"log.cleaner.delete.retention.ms"}}}},
  {"file.delete.delay.ms", kLong, "60000", kTopic, kNoEffect, "Time between renaming and removing a file.", kFromZero, "", "", {{{"log.segment.delete.delay.ms"}}}},
  {"flush.messages", kLong, "9223372036854775807", kTopic, kNoEffect, "Records between two syncs; see millrace.durability.", kFromOne, "", "", {{{"log.flush.interval.messages"}}}},
  {"max.decompressed.message.bytes", kInt, "2147483639", kTopic, kNoEffect, "Limit for decompression; here a batch may expand to 256 MiB.", kFromZero, "", "", {{{"max.decompressed.message.bytes"}}}},
  {"flush.ms", kLong, "9223372036854775807", kTopic, kNoEffect, "Time between two syncs; see millrace.durability.", kFromZero, "", "", {{{"log.flush.interval.ms"}}}},
  {"index.interval.bytes", kInt, "4096", kTopic, kWorks, "Bytes between two entries of the offset index.", kFromZero, "", "", {{{"log.index.interval.bytes"}}}},
  {"preallocate", kBool, "false", kTopic, kWorks, "Whether the disk space of a segment is reserved when it is made.", kAny, "", "", {{{"log.preallocate"}}}},
  {"unclean.leader.election.enable", kBool, "false", kTopic, kNoEffect, "Whether a replica that misses records may be elected automatically. It never is: an operator has to elect it, see millrace partition elect.", kAny, "", "", {{{"unclean.leader.election.enable"}}}},
  {"errors.deadletterqueue.group.enable", kBool, "false", kTopic, kWorks, "Whether share groups may write dead letters to the topic."},
  {"remote.storage.enable", kBool, "false", kTopic, kWorks, "Whether the records are uploaded to the bucket."},
  {"remote.log.copy.disable", kBool, "false", kTopic, kWorks, "Stops the uploads. Uploaded records stay readable."},
  {"remote.log.delete.on.disable", kBool, "false", kTopic, kWorks, "Allows remote.storage.enable=false. Records that a replica lacks stay readable until retention deletes them."},
  {"remote.copy.lag.ms", kLong, "0", kTopic, kNoEffect, "Age at which a segment is copied to the object store.", {-1}},
  {"remote.copy.lag.bytes", kLong, "-1", kTopic, kNoEffect, "Newer bytes after which a segment is copied to the object store.", {-1}},
  {"local.retention.ms", kLong, "-2", kTopic, kWorks, "How long uploaded records also stay on disk; -2: as retention.ms.", {-2, kInfinite}, "", "", {{{"log.local.retention.ms"}}}},
  {"local.retention.bytes", kLong, "-2", kTopic, kWorks, "Bytes of a tiered partition that also stay on disk; -2: as retention.bytes.", {-2, kInfinite}, "", "", {{{"log.local.retention.bytes"}}}},
  {"leader.replication.throttled.replicas", kList, "", kTopic, kWorks, "Replicas to which leader.replication.throttled.rate applies while they lead: PARTITION:NODE,... or * for all."},
  {"follower.replication.throttled.replicas", kList, "", kTopic, kWorks, "Replicas to which follower.replication.throttled.rate applies: PARTITION:NODE,... or * for all."},
  {"millrace.retention.groups", kList, "", kTopic, kWorks, "Consumer groups that retention waits for: records that one of them has not read are kept. While the offset of a group is unknown, no record counts as read."},
  {"millrace.retention.groups.max.ms", kLong, "2592000000", kTopic, kWorks, "Retention does not wait for groups with records older than this; -1: no limit.", kFromMinusOne},
  {"millrace.retention.groups.max.bytes", kLong, "-1", kTopic, kWorks, "Retention does not wait for groups where the partition has this many bytes of newer records; -1: no limit.", kFromMinusOne},
  {"millrace.conditions", kBool, "false", kTopic, kWorks, "Whether a record is stored only if the conditions in its headers millrace.if.offset and millrace.if.key.unchanged.after hold. Needs millrace.version 4."},
  {"millrace.durability", kString, "fsync", kTopic, kWorks, "What an acknowledgement means: fsync, the records survive a power cut; memory, as Kafka does, they may not.", kAny, "fsync|memory", "memory", {{{"millrace.durability"}}}},
  {"millrace.replication.compression", kString, "between-racks", kTopic, kWorks, "Where leaders compress the records for followers, from millrace.version 5 on. between-racks needs broker.rack on both nodes.", kAny, "between-racks|always|never", "", {{{"millrace.replication.compression"}}}},
  {"millrace.validate.records", kBool, "false", kTopic, kWorks, "Whether the records of compressed batches are checked, too; those of others always are.", kAny, "", "", {{{"millrace.validate.records"}}}},
};
// clang-format on

}  // namespace

bool is_of_controller(std::string_view name) {
  constexpr std::string_view kNames[] = {"num.partitions", "default.replication.factor",
                                         "min.insync.replicas", "delete.topic.enable",
                                         "millrace.partitions.max"};
  return std::find(std::begin(kNames), std::end(kNames), name) != std::end(kNames);
}

bool is_of_one_node(std::string_view name) {
  return name == "millrace.demoted" || name == "cordoned.log.dirs";
}

std::span<const SettingSpec> all_settings() {
  return kSettings;
}

const SettingSpec* find_listener_setting(std::string_view name) {
  constexpr std::string_view kPrefix = "listener.name.";
  if (!name.starts_with(kPrefix)) return nullptr;
  name.remove_prefix(kPrefix.size());
  // The name of the listener may have dots itself.
  for (auto dot = name.find('.'); dot != std::string_view::npos; dot = name.find('.')) {
    name.remove_prefix(dot + 1);
    const bool is_of_listeners = name.starts_with("ssl.") || name.starts_with("sasl.") ||
                                 name == "connections.max.reauth.ms" || name == "max.connections" ||
                                 name == "max.connection.creation.rate";
    if (!is_of_listeners) continue;
    if (const auto* spec = find_setting(name, SettingScope::kNode)) return spec;
  }
  return nullptr;
}

const SettingSpec* find_setting(std::string_view name, SettingScope scope) {
  const bool topic = scope == SettingScope::kTopic;
  const auto* found = std::find_if(std::begin(kSettings), std::end(kSettings), [&](const auto& s) {
    return s.name == name && (s.scope == SettingScope::kTopic) == topic;
  });
  return found == std::end(kSettings) ? nullptr : found;
}

}  // namespace millrace
