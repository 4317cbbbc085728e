// Every limit that a client or another node can run into, in one place, each with its reason.
#pragma once

#include <cstddef>

namespace distkv::base::limits {

// A value of 16 MiB must fit in one frame together with its envelope.
inline constexpr std::size_t kValueBytesMax = std::size_t{16} << 20;
inline constexpr std::size_t kFrameBytesMax = kValueBytesMax + (std::size_t{1} << 20);
static_assert(kFrameBytesMax > kValueBytesMax, "a frame carries a value and its envelope");

// The cache for blocks of a store's files. A lookup succeeds only if the blocks that it needs fit,
// so the cache must hold a few of the largest values.
inline constexpr std::size_t kBlockCacheBytesMin = 3 * kValueBytesMax;

// A key is repeated in every version of its cells, and an index of the store holds many keys.
inline constexpr std::size_t kKeyBytesMax = std::size_t{64} << 10;

// Bytes waiting for one peer. Two frames of the largest kind, so that one can be filled while the
// other drains; beyond it the sender is told to wait, because memory is not a queue.
inline constexpr std::size_t kPeerOutboxBytesMax = 2 * kFrameBytesMax;

// Frames received and not yet taken by the actor. Beyond it the reactor stops reading sockets and
// TCP pushes back on the sender.
inline constexpr std::size_t kInboxFramesMax = 4096;
inline constexpr std::size_t kInboxBytesMax = 2 * kFrameBytesMax;

// Messages posted by sibling reactors and not yet run: a few passes' worth of work.
inline constexpr std::size_t kReactorInboxMax = 65536;

// One read or append of a file: large enough to saturate a disk, small enough to stay in a budget.
inline constexpr std::size_t kFileChunkBytesMax = std::size_t{64} << 20;

// Concurrent calls from other nodes: far more than a reactor finishes in a second.
inline constexpr std::size_t kCallsServedMax = 16384;

// Peers of one node: three regions of a few hundred machines, each connected to each.
inline constexpr std::size_t kPeersMax = 1024;

// Open connections that one listener has accepted; the default of Redis. Each costs a descriptor,
// and a slow one costs a few MiB of kernel buffers.
inline constexpr std::size_t kStreamsPerListenerMax = 10'000;

// Reactors of one node: one per core of the largest machines.
inline constexpr std::size_t kReactorsMax = 256;

// Groups of one node, and so of any list of them. Each costs memory and timers even when asleep.
inline constexpr std::size_t kGroupsMax = 16'384;

// A configuration file (a planet, a tree of services) that a person wrote.
inline constexpr std::size_t kConfigBytesMax = std::size_t{1} << 20;

// One record of the shared log: an entry that carries the largest value, plus overhead.
inline constexpr std::size_t kLogRecordBytesMax = kFrameBytesMax;

// Records submitted to the log at once: one of the largest size, and room for others. They must fit
// in one append together with a block's worth of earlier submissions.
inline constexpr std::size_t kLogSubmissionBytesMax = 2 * kLogRecordBytesMax;
static_assert(kLogSubmissionBytesMax + (std::size_t{2} << 20) <= kFileChunkBytesMax,
              "a block is one append");

// Concurrent values of one key; Riak has the same limit. A client that never reads before it writes
// adds one with each write, and every read then carries all of them.
inline constexpr std::size_t kSiblingsMax = 100;
inline constexpr std::size_t kMergeCodeBytesMax = 8192;  // For Lua in the settings of a keyspace.

// The position of a list's element is part of a key, and keys are compared byte by byte. One level
// of insertion into the middle takes 13 to 35 bytes.
inline constexpr std::size_t kListPositionBytesMax = 4096;

// A member, a map's field: it is part of a key, and keys are compared byte by byte.
inline constexpr std::size_t kElementBytesMax = std::size_t{64} << 10;

// Elements of one command. All its effects are one entry of the log, and each may read a few cells.
inline constexpr std::size_t kCommandElementsMax = 32768;

// Elements of collections that one request may walk over. Its node does nothing else meanwhile.
inline constexpr std::size_t kElementsWalkedMax = 250'000;
// The same for a large request, which runs in steps (txn/large.cc). Only its memory is bounded.
inline constexpr std::size_t kLargeElementsWalkedMax = 1'000'000;
// Likewise, the bytes of values that the commands of one request may read.
inline constexpr std::size_t kBytesReadMax = std::size_t{256} << 20;
// Likewise, the cells of the keys that a read of the past loads whole. It reads others by parts.
inline constexpr std::size_t kPastElementsMax = 25'000;

// A request to a partition, or its reply: the largest value and key, plus overhead. It leaves room
// in the frame for the envelope of the call.
inline constexpr std::size_t kRequestBytesMax = kFrameBytesMax - (std::size_t{64} << 10);
static_assert(kRequestBytesMax >= kValueBytesMax + (2 * kKeyBytesMax),
              "the largest value can be written and read");

// The text of an error that is sent to a client.
inline constexpr std::size_t kErrorTextBytesMax = 1024;
// Arguments of one RESP request, as in Redis. Their positions take 24 MiB for as long as the
// request lasts; an MSET of this size is split by partition anyway.
inline constexpr std::size_t kRespArgumentsMax = 1'048'576;

// One argument. It exceeds the largest value, so that the command itself can refuse a value that is
// too long with its own error, and the connection goes on.
inline constexpr std::size_t kRespBulkBytesMax = kValueBytesMax + (std::size_t{1} << 20);

// All of one RESP request, headers included: it is held whole before it is executed.
inline constexpr std::size_t kRespRequestBytesMax = std::size_t{64} << 20;
static_assert(kRespRequestBytesMax >= 2 * kRespBulkBytesMax, "two of the largest values fit");

// An inline command, as a person types it on one line. The same as in Redis.
inline constexpr std::size_t kRespInlineBytesMax = std::size_t{64} << 10;

// A header such as "*1048576\r\n". The longest integer has 20 characters.
inline constexpr std::size_t kRespHeaderBytesMax = 32;

// Before a client has authenticated, as in Redis: HELLO with a name and password fits, little else.
inline constexpr std::size_t kRespStrangerArgumentsMax = 10;
inline constexpr std::size_t kRespStrangerBytesMax = std::size_t{16} << 10;

// One reply, as a client parses it. The parsed tree takes about 100 bytes for each value, which may
// be three bytes on the wire. No reply of Redis is nested half as deep.
inline constexpr std::size_t kRespReplyBytesMax = std::size_t{128} << 20;
inline constexpr std::size_t kRespReplyItemsMax = std::size_t{1} << 20;
inline constexpr std::size_t kRespReplyDepthMax = 32;
// A simple string, an error, a number.
inline constexpr std::size_t kRespReplyLineBytesMax = std::size_t{64} << 10;

// The first line of an HTTP request: the largest key with every byte as %XX, and room for the path
// around it and a query.
inline constexpr std::size_t kHttpStartLineBytesMax = 3 * kKeyBytesMax + (std::size_t{16} << 10);

// Header fields and trailers of one message, all lines together: what browsers send with large
// cookies and tokens. Nginx and Apache take 32 KiB and 100 fields.
inline constexpr std::size_t kHttpFieldBytesMax = std::size_t{32} << 10;
inline constexpr std::size_t kHttpFieldsMax = 128;

// The line before a chunk: sixteen digits, and extensions, which are unused in practice.
inline constexpr std::size_t kHttpChunkLineBytesMax = 256;

// The parts of a path and a query, and the tags in an If-Match.
inline constexpr std::size_t kHttpTargetPartsMax = 256;
inline constexpr std::size_t kHttpEntityTagsMax = 64;

}  // namespace distkv::base::limits
