// The state of one client's connection: its login, keyspace, session and open transaction.
#pragma once

#include "commands/permit.h"
#include "commands/plan.h"
#include "model/key_name.h"
#include "service/cluster.h"
#include "service/consistency.h"
#include "service/users.h"
#include "time/hlc.h"
#include "time/instant.h"
#include "wire/resp.h"
#include "world/stream.h"

namespace distkv::resp {

// Implements CLIENT REPLY. Commands write their replies as usual, and the session removes them from
// the buffer afterwards, so no handler needs to know that the client is muted.
class Mute {
public:
    enum class Replies : std::uint8_t { kOn, kOff, kSkipNext, kSkipThis };

    void ask_for(Replies replies) {
        mode_ = replies == Replies::kSkipNext && mode_ == Replies::kOff ? mode_ : replies;
    }

    [[nodiscard]] bool is_on() const { return kept_.has_value(); }
    // Whether only the present command is muted. It must then stay out of a pipeline, whose replies
    // are written together.
    [[nodiscard]] bool skips_one() const { return mode_ == Replies::kSkipThis; }

    // Removes what was written since the client stopped listening, or since keep().
    void drop(Bytes& replies) const {
        if (kept_) {
            replies.resize(*kept_);
        }
    }
    // Protects the buffer's present contents from drop(). Call it after a push and after sending.
    void keep(const Bytes& replies) {
        if (kept_) {
            kept_ = replies.size();
        }
    }

    // Call it after each command that has run outside a pipeline.
    void end_command(Bytes& replies) {
        if (mode_ != Replies::kOn) {
            drop(replies);
            mode_ = mode_ == Replies::kSkipNext ? Replies::kSkipThis
                    : skips_one()               ? Replies::kOn
                                                : mode_;
        }
        kept_ = mode_ == Replies::kOn ? std::nullopt : std::optional(replies.size());
    }

private:
    Replies mode_ = Replies::kOn;
    std::optional<std::size_t> kept_;  // Invariant: at most the bytes that wait to be sent.
};

// The stamp of a client's last write to each slot. To read its own writes, a client needs only
// those in the slot that it reads. With a single stamp for all slots, each read in a far region
// would wait for the replication of unrelated writes.
class OwnWrites {
public:
    void add(SlotId slot, Hlc at) {
        Hlc& last = last_[slot.value % kPlaces];
        last = std::max(last, at);
        latest_ = std::max(latest_, at);
    }
    // Slots share buckets, so a read may wait for more than it needs, but never for less.
    [[nodiscard]] Hlc of(SlotId slot) const { return last_[slot.value % kPlaces]; }
    [[nodiscard]] Hlc latest() const { return latest_; }

private:
    static constexpr std::size_t kPlaces = 64;
    std::array<Hlc, kPlaces> last_{};
    Hlc latest_;
};

struct Command;
struct Turn;

// A command of a transaction. It owns its words: the received bytes are gone by EXEC.
struct Queued {
    const Command* command;
    std::vector<Bytes> words;  // Empty if it has become a plan.
    commands::Plan plan;
    std::size_t answers = 0;  // The number of answers that belong to its plan.
    std::string refusal;      // What is wrong with its words; EXEC reports it, as Redis does.
};

// From MULTI to EXEC or DISCARD.
struct Transaction {
    std::vector<Queued> queue;
    std::size_t ops = 0;
    std::size_t bytes = 0;
    std::size_t memory = 0;  // `bytes` plus the overhead of the queue.
    bool refused = false;    // A command could not be queued: EXEC does nothing.
};

// From BEGIN to COMMIT or ROLLBACK.
struct OpenSnapshot {
    std::unique_ptr<service::Snapshot> snapshot;
    service::Isolation isolation = service::Isolation::kSerializable;
    bool only_reads = false;
    std::optional<std::string> failure;  // Its first error. After that it can only be rolled back.

    void fail(ByteView why) {
        if (!failure) {
            failure = why;
        }
    }
};

// Whether a client wants to hear that this node is leaving (departure.h), and where to go then.
enum class Notices : std::uint8_t { kOff, kWithEndpoint, kWithoutEndpoint };

// What a client has subscribed to (channels.h).
struct Subscriptions {
    enum Kind : std::uint8_t { kChannel, kPattern, kShard, kKinds };
    static constexpr std::size_t kBytesOfEach = 256;  // The overhead besides its name.

    std::array<std::set<Bytes, std::less<>>, kKinds> names;
    KeyspaceId space;
    std::string keyspace;  // The keyspace that was selected when the client subscribed.
    std::string database;  // The client's name for it (Connection::database).
    std::size_t bytes = 0;

    [[nodiscard]] bool empty() const { return bytes == 0; }
};

// The options of CLIENT TRACKING (tracking.h).
struct Tracked {
    enum class Opt : std::uint8_t { kNo, kIn, kOut };

    std::uint64_t redirect = 0;
    bool is_broken = false;  // The client named by REDIRECT has disconnected.
    bool broadcasts = false;
    std::vector<Bytes> prefixes;
    Opt opt = Opt::kNo;
    bool opts_next = false;  // CLIENT CACHING was the last command.
    bool is_opted = false;   // CLIENT CACHING applies to the present command or transaction.
    bool skips_own = false;
    std::string own_name;  // With NOLOOP, its writes carry this name so they can be recognised.

    // Whether the client may cache what the present command reads.
    [[nodiscard]] bool caches() const { return (opt == Opt::kIn) == is_opted; }
};

// The HTTP gateway runs the commands of a request through a RESP session of their own. This holds
// what all those commands share.
struct OuterRequest {
    time::Budget budget;
    MonoTime blocks_until;  // A blocking command times out then at the latest.
    model::Certificate* certificate = nullptr;
    model::Explanation* explanation = nullptr;
    bool has_hung_up = false;  // Later blocking commands then must not take an element.
};

struct Connection {
    // A client with more unsent pushes than this is disconnected.
    static constexpr std::size_t kPushesBytesMax = std::size_t{32} << 20;

    // Whether the client has settled on a keyspace. Until it has, a refused SELECT or AUTH probably
    // comes from a mistake in its URL, and must not leave it working in `default`.
    enum class Choice : std::uint8_t {
        kOpen,
        kRefused,  // See note_refused_select() in rights.h.
        kMade,     // It has selected one, or sent a request to one.
    };

    std::uint64_t id = 0;
    bool chooses_nodes = false;  // It picks nodes by key, and wants MOVED for a wrong one.
    std::string peer;
    MonoTime since;
    const OuterRequest* outer = nullptr;

    // The login and the rights. Only the functions of rights.h change these members.
    std::string certified_name;  // See world::Stream.
    std::vector<std::string> certified_keys;
    service::Login login;              // Empty for a *stranger*, a client that has not logged in.
    bool needs_login = false;          // See note_refused_login().
    std::string own_keyspace;          // That of its user when it logged in, if any.
    commands::Permit permit;           // The rights of its user in its keyspace.
    std::uint64_t rights_version = 0;  // The version of the user's rights that `permit` reflects.
    bool changes_users = false;        // It waits for its own ACL SETUSER or DELUSER.
    const Turn* blocked_in = nullptr;  // Valid while it has a waiter (waiters.h).
    std::function<void(Duration silence_max)> on_login;  // Also when it logs out.

    wire::RespVersion version = wire::RespVersion::k2;
    Notices notices = Notices::kOff;
    Mute mute;
    std::string name;
    std::string library;
    std::string library_version;
    std::optional<service::Keyspace> keyspace;  // nullopt: database 0, found on first use.
    // What the client calls that keyspace: a number, or else its name. Notifications use this word.
    std::string database = "0";
    Choice choice = Choice::kOpen;
    std::set<KeyspaceId> selected;     // Every keyspace that it has ever selected.
    service::Consistency consistency;  // For its reads; the keyspace supplies what is not set.
    Hlc seen;                          // The latest stamp that its answers have shown.
    OwnWrites written;  // Its writes whose answers revealed no other client's writes.
    std::optional<service::Region>
        region;  // The client's region. nullopt: looked up by its address on first use.

    // That of its latest read, unless it wrote since.
    model::Level last_read = model::Level::kStrong;

    // The part of the session that a failover could lose (model::Context::session). Each request
    // copies the session's present stamp into it.
    model::SessionToken at_stake;
    // Caches the check for losses: none up to this revision concerns the connection in this
    // keyspace.
    std::pair<std::uint64_t, KeyspaceId> no_loss_up_to;

    model::LastMessage last_message;

    std::optional<OpenSnapshot> open;
    std::optional<Transaction> transaction;
    std::map<Bytes, model::Version> watched;  // All in the keyspace above.
    std::size_t watched_bytes = 0;  // The size of the watched keys; stale if there are none.

    Subscriptions subscribed;
    std::optional<Tracked> tracked;

    // Pushes wait here between commands, so that none overtakes the reply to a command that has
    // begun.
    Bytes pushes;
    std::function<void()> on_push;
    std::function<void()> hang_up;  // Closes the connection as soon as the caller waits.

    // Its next reply waits until the other reactors have caught up.
    bool has_told_reactors = false;
    bool closing = false;  // Close after the reply to this command.

    void push(ByteView encoded) {
        if (pushes.size() > kPushesBytesMax) {
            hang_up();
            return;
        }
        pushes += encoded;
        on_push();
    }

    // The memory held for EXEC or COMMIT. It counts towards the user's limit on requests in flight.
    // A transaction over HTTP outlasts the connection of one request, and counts its own snapshot.
    [[nodiscard]] std::size_t queued_bytes() const {
        return (transaction ? transaction->memory : 0) + (watched.empty() ? 0 : watched_bytes) +
               (outer == nullptr && open && open->snapshot ? open->snapshot->bytes() : 0);
    }

    // Marks the open transaction, of MULTI or of BEGIN, so that it cannot commit.
    void fail_transaction(ByteView why) {
        if (transaction) {
            transaction->refused = true;
        } else if (open) {
            open->fail(why);
        }
    }

    [[nodiscard]] ByteView keyspace_name() const {
        return keyspace               ? ByteView(keyspace->name)
               : own_keyspace.empty() ? service::kDefaultKeyspace
                                      : ByteView(own_keyspace);
    }
    // Whether it has begun something that holds only in its present keyspace.
    [[nodiscard]] bool is_tied_to_keyspace() const {
        return open || tracked || !watched.empty() || !subscribed.empty();
    }
    // Returns the connection's consistency settings, with its user's level as the default.
    [[nodiscard]] service::Consistency wanted_consistency() const {
        return login ? consistency.or_level_of(login.user()) : consistency;
    }
    // Whether the client's rights let this command reveal a key that the client did not name, as
    // SCAN, feeds and notifications do.
    template <class How>
    [[nodiscard]] bool may_see(const commands::Row<How>& command, ByteView its_keyspace,
                               ByteView key) const {
        return login &&
               (permit.is_unlimited() ||
                commands::may_show(login.user().rights, facts_of(command), its_keyspace, key));
    }

    // In RESP2 a subscriber cannot tell messages from replies, so it may use only a few commands.
    [[nodiscard]] bool is_resp2_subscriber() const {
        return !subscribed.empty() && version == wire::RespVersion::k2;
    }

    // The latest stamp that it has written or read: its session continues from there.
    [[nodiscard]] Hlc session() const { return std::max(seen, written.latest()); }

    [[nodiscard]] model::SessionToken token() const {
        return {session(), at_stake.checked, at_stake.unprotected, at_stake.snapshot,
                at_stake.regions};
    }
    // Returns model::Context::cleared for its keyspace.
    [[nodiscard]] std::uint64_t cleared() const {
        return keyspace && keyspace->id == no_loss_up_to.second ? no_loss_up_to.first : 0;
    }

    [[nodiscard]] bool wants_notices() const {
        return notices != Notices::kOff && version == wire::RespVersion::k3;
    }

    // Implements RESET. The session is kept, because a connection pool sends RESET between two uses
    // of a connection, and the application still expects to read its own writes.
    void forget() {
        version = wire::RespVersion::k2;
        notices = Notices::kOff;
        mute.ask_for(Mute::Replies::kOn);
        name.clear();
        keyspace.reset();
        database = "0";
        choice = Choice::kOpen;
        needs_login = false;
        consistency = {};
        last_read = model::Level::kStrong;
        region.reset();
        open.reset();
        transaction.reset();
        watched.clear();
    }
};

// A certificate may be revoked while commands of its connection wait, in a buffer or for a key.

inline bool has_lost_certificate(const Connection& client, const world::Stream& stream) {
    return !client.certified_name.empty() && stream.certified_name().empty();
}

}  // namespace distkv::resp
