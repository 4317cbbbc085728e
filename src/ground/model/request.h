// A coordinator's request to the partition of its first key, and the reply. The operations of one
// request take effect atomically and in order; each sees what those before it did.
//
// Both travel in frames between nodes. Decoding enforces the limits on any sender. The maker of a
// request calls check() first, because only there can a violation be reported to the client.
#pragma once

#include "model/context.h"
#include "model/entry_header.h"
#include "model/key_name.h"
#include "model/op.h"

namespace distkv::model {

// The text of the kInvalid that refuses a reply above Context::reply_bytes_max.
std::string reply_too_large(std::size_t bytes_max);

// The request does nothing unless the key still has this version.
struct Watched {
    Bytes key;
    Version version;  // Or absent_since().
    bool operator==(const Watched&) const = default;
};

// Marks the commit of an interactive transaction. Its operations have run on a snapshot, and must
// do the same again. Its watched keys must be unchanged since the snapshot: each version has that
// stamp, and an origin if the key existed.
struct Replay {
    std::uint64_t seed = 0;
    Hlc as_of;                 // The operations run with this time.
    std::uint64_t digest = 0;  // Of their answers.
    bool operator==(const Replay&) const = default;
};

// The kInvalid of an interactive transaction that has changed nothing, and may be tried again.
std::unexpected<Error> conflict(std::string_view why);

struct Request {
    Context context;
    std::uint64_t policy_version = 0;  // The keyspace's policy version, as the asker knows it.
    ProposalId id;                 // Set if the request writes, so that a retry does nothing twice.
    std::uint64_t needs_from = 0;  // The asker needs no more answers to requests below this one.
    std::vector<Watched> watched;
    std::vector<Op> ops;
    // If set, the request instead deletes all keys of this slot's partition, and their past.
    std::optional<SlotId> clears;
    bool is_repeated = false;  // An earlier attempt at this write may still be on its way.
    // The partition's epoch, as the asker knows it. A replica refuses the request if it has the
    // data of a later home: the asker has not checked what that one lost. 0: any home will do.
    std::uint64_t epoch = 0;
    std::optional<Replay> replay = {};
    // The operations only travel together, as those of a pipeline do. So after a failover has lost
    // them, each may be made again by itself (orphans/rule.h). And the request may *end early*:
    // the reply then has the first answers only, and the other operations have not run. It needs
    // feature level 2.
    bool is_pipeline = false;
    // If set, the first message that it publishes names this one, and the reply says whether it has
    // published any. It needs feature level 2.
    std::optional<MessagePlace> previous_message = {};
    // Only with an epoch: the latest loss that the asker knows (Losses::latest). A transaction also
    // uses other partitions, whose epochs it does not name. It needs feature level 2.
    std::uint64_t known_loss = 0;
    bool operator==(const Request&) const = default;

    [[nodiscard]] bool writes() const;
    // Watched keys come first: they are those that clients contend for. There must be a key.
    [[nodiscard]] ByteView first_key() const {
        return watched.empty() ? ops.front().key : watched.front().key;
    }
    // The slot whose partition gets the request; nullopt if it names none.
    [[nodiscard]] std::optional<SlotId> slot() const;
};

// The outcome of one operation, among several that are answered independently.
struct Done {
    OpReply reply;
    Hlc at;                               // When it happened, or as of when it was read.
    std::optional<std::uint64_t> age_us;  // See Reply::age_us.
    Hlc transacted = {};                  // See Reply::transacted.
    // Only in a pipeline: the operation has not run, and is left for the caller's next round.
    bool is_left = false;
    // It is left because the pipeline was refused as one transaction. See Context::goes_in_stages.
    bool needs_stages = false;
    bool operator==(const Done&) const = default;
};
inline bool is_left(const Result<Done>& done) {
    return done && done->is_left;
}

struct Reply {
    bool watched_changed = false;  // If true, nothing happened and there are no answers.
    std::vector<OpReply> answers;  // One for each operation that has run.
    Hlc at;                        // When it happened, or as of when it was read.
    // The reply shows all writes acknowledged this long ago. Set by a branch; the home may set 0.
    std::optional<std::uint64_t> age_us;
    // For a write: bit n is set if region n, not the home, had it when it was acknowledged.
    std::uint64_t replicated_to = 0;
    // A session that has seen this stamp sees all of each transaction that wrote these keys.
    // Their versions do not say so: a transaction's rows are stamped before its entries.
    Hlc transacted = {};
    // For a snapshot: the answers are the same as of any moment from `at` to this one.
    Hlc holds_until = {};
    // Only if an active branch is asked for it: all writes that the reply may rest on.
    RegionStamps vector = {};
    bool has_published = false;  // See Request::previous_message. Its messages have the stamp `at`.
    bool operator==(const Reply&) const = default;
};

// Whether the reply has as many answers as the request allows.
bool fits(const Reply& reply, const Request& request);

// Fails with kInvalid, naming the problem, unless decode_request() would accept the encoded
// request. It checks the number of watched keys and operations, the sizes of keys and values, and
// the total against limits::kRequestBytesMax.
Result<void> check(const Request& request);

// The bytes of the operation's key and values.
std::size_t bytes_of(const Op& op);

// An upper bound on the bytes of an answer in a Reply. Code that collects answers must stop before
// they exceed limits::kRequestBytesMax: thousands of reads in one request may each ask for the
// largest value.
std::size_t bytes_max_of(const OpReply& answer);

// Integers, varints and bytes are those of base/codec.h; "flag" is a byte that is 0 or 1.
//
//     byte    version, 1
//     varint  keyspace, 1 to 2147483647
//     varint  policy version
//     byte    level, of kBounded: varint greatest age in milliseconds
//     byte    1 as of + 2 seen + 4 snapshot + 8 moment, then 8 bytes for each of these stamps
//             + 16 elsewhere, then those stamps first; + 32 wants the vector + 64 is a pipeline
//             + 128 names a previous message: after all those, varint slot and 8 bytes stamp
//     bytes   name of the client, varint region
//     byte    1 wants explanation + 2 write level + 8 is repeated + 16 has an epoch
//             + 32 knows a loss
//     varint  the epoch, if it has one; then the revision of that loss, if it knows one
//     varint  coordinator, varint incarnation, varint sequence: the proposal id
//     varint  needs from
//     varint  watched, at most kCommandElementsMax, then of each: bytes key, dot (8 bytes stamp,
//             varint region, varint incarnation)
//     varint  operations, at most kCommandElementsMax, then of each: bytes key, byte action, then
//         0 get            nothing
//         1 get_length     nothing
//         2 get_range      signed varint from, signed varint to
//         3 look           nothing
//         4 set            bytes value; byte when; of kEquals: bytes equals; lifetime;
//                          flag wants old
//         5 append         bytes tail
//         6 set_range      varint offset, bytes part
//         7 increment      signed varint by
//         8 increment_real bytes by
//         9 get_and_remove nothing
//        10 get_and_expire lifetime
//        11 remove         nothing
//        12 expire         lifetime, byte when
//        13 reap           nothing
//        14 get_time_left  nothing
//        15 call           flags writes, needs room, is wide; byte 1 speaks RESP3 + 2 has audiences
//                          + 4 has waited; varint words, then bytes of each; if it has audiences:
//                          varint count, then of each: byte kind, bytes name, varint clients
//     flag    clears, of 1: varint slot
//     only of a replay: byte 1, varint seed, 8 bytes as of, varint digest
//     lifetime: byte kind; of kFor and kUntil: signed varint milliseconds
//
// A key has at most kKeyBytesMax bytes and may be empty; value, equals, tail, part and the by of
// increment_real have at most kValueBytesMax; the whole has at most kRequestBytesMax.
Bytes encode(const Request& request);
// If the request wants an explanation, its context points to `explanation`, which may be null.
Result<Request> decode_request(ByteView bytes, Explanation* explanation = nullptr);

//     byte    version, 1
//     byte    1 a watched key changed + 2 has an age + 4 names regions + 8 is transacted
//             + 16 is of a snapshot: 8 bytes stamp until which it holds
//             + 32 has a vector, which comes first; + 64 has published
//     varint  age in microseconds, if it has one
//     varint  replicated to, if it names regions
//     8 bytes transacted, if it is
//     8 bytes at
//     varint  answers, at most kCommandElementsMax, none if a watched key changed; then of each:
//         byte kind, then
//             0 nothing
//             1 bytes      bytes, at most kValueBytesMax
//             2 a number   signed varint
//             3 key info   byte type; flag expires, of 1: signed varint milliseconds since 1970
//             4 an error   byte code (Errc), bytes text, at most kErrorTextBytesMax
//         dot the version
//         flag did nothing
//
// Longer error texts are truncated when they are encoded.
Bytes encode(const Reply& reply);
Result<Reply> decode_reply(ByteView bytes);

}  // namespace distkv::model
