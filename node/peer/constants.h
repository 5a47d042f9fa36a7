#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>

#include "base/clock.h"
#include "node/peer/identity.h"

/// Every figure of the traffic between nodes. gRPC's own defaults break each promise about
/// liveness: its back-off grows to 120 s, a connect waits 20 s, equal channels share a connection,
/// pings stop after two, and 4 MiB is the largest message.
namespace millrace::node {

using std::chrono::milliseconds;

/// Versions of the frames that this program speaks: docs/formats/peer.md.
inline constexpr VersionRange kFrameVersions{1, 2};
inline constexpr std::int16_t kStatusFrameVersion = 2;

inline constexpr milliseconds kBackOffMin{50};
inline constexpr milliseconds kBackOffMax{1000};

/// For TCP, TLS, HTTP/2 and both Hellos.
inline constexpr int kRoundTripsPerHandshake = 5;

/// Both follow from controller.quorum.request.timeout.ms.
struct PeerTimeouts {
  /// For the first attempt to connect. It doubles with each attempt that times out.
  milliseconds first_attempt{2000};
  /// The longest time for an attempt, and for the response to a ping or to data.
  milliseconds connection{10'000};
};

/// Attempts to open a stream of replication that fail without a word: one and a half seconds. The
/// quorum's connection tells that a node is away, and both nodes have to know of each other first.
inline constexpr int kQuietFailures = 5;
/// A ping is sent after this long without data.
inline constexpr milliseconds kKeepaliveInterval{1000};
/// The other side's pings may come this close together; half of what it uses.
inline constexpr milliseconds kPingIntervalMin{500};
inline constexpr int kMetadataBytesMax = 8 << 10;
/// Calls at one time on one connection: its stream and the questions.
inline constexpr int kCallsPerConnectionMax = 1024;

/// Threads that poll the connections between nodes and decrypt what arrives.
inline constexpr unsigned kCoresPerGrpcThread = 2;
inline constexpr unsigned kGrpcThreadsMax = 16;

/// The largest entry of the metadata log (32 MiB) and what surrounds it.
inline constexpr std::size_t kFrameBytesMax = 33 << 20;
/// Of what a leader sends: a batch is as large as the largest request that may be configured.
inline constexpr std::size_t kReplicationFrameBytesMax = INT32_MAX;
inline constexpr std::size_t kEntriesPerMessageMax = 20'000;
inline constexpr std::size_t kVotersMax = 100;
inline constexpr std::size_t kTextBytesMax = 4 << 10;

/// Of what waits to leave to one node. The newest is dropped: the older ones are still a run
/// without a gap, and raft sends again what it gets no reply to.
inline constexpr std::size_t kQueueFramesMax = 1024;
inline constexpr std::size_t kQueueBytesMax = 64 << 20;
/// Questions to one node that wait for their answers.
inline constexpr std::size_t kAsksPerNodeMax = 512;
/// Streams that others may have open to this node.
inline constexpr std::size_t kIncomingStreamsMax = 2048;

inline constexpr int kProbes = 3;
inline constexpr milliseconds kProbeInterval{50};
inline constexpr milliseconds kProbeTimeout{1000};

/// Connections that may come in within PeerTimeouts::connection, ...
inline constexpr std::size_t kHandshakesMax = 512;
/// ... and how long the port waits when there were as many, or no descriptor is left.
inline constexpr milliseconds kAcceptPause{50};

/// Between two looks at what a name leads to that led to this node itself.
inline constexpr milliseconds kResolveInterval{5000};
/// Host names that are looked up at one time.
inline constexpr std::size_t kHostLookupsMax = 256;
/// While an attempt to connect gets no response, the host is looked up again this often.
inline constexpr milliseconds kLookupRepeatInterval{1000};
/// A lookup that takes longer is not waited for where the addresses of the last one are known.
inline constexpr milliseconds kLookupPatience{500};

/// How soon a renewed certificate is noticed.
inline constexpr std::chrono::seconds kCertificateRefresh{1};
/// So long before its end a certificate is told to expire, ...
inline constexpr milliseconds kCertificateNotice = std::chrono::hours(14 * 24);
/// ... or when this share of its time is left, which comes later for one of a few days.
inline constexpr std::int64_t kCertificateNoticeShare = 5;

}  // namespace millrace::node
