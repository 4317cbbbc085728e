// What one client has said about itself so far.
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

// CLIENT REPLY. Commands write their replies as always, and the session takes them back.
class Mute {
public:
    enum class Replies : std::uint8_t { kOn, kOff, kSkipNext, kSkipThis };

    void ask_for(Replies replies) {
        mode_ = replies == Replies::kSkipNext && mode_ == Replies::kOff ? mode_ : replies;
    }

    [[nodiscard]] bool is_on() const { return kept_.has_value(); }
    // The present command must not share a pipeline: the next one is answered again.
    [[nodiscard]] bool skips_one() const { return mode_ == Replies::kSkipThis; }

    // Removes what was written since the client stopped listening, or since keep().
    void drop(Bytes& replies) const {
        if (kept_) {
            replies.resize(*kept_);
        }
    }
    // Call it after adding a push, and after sending.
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

// When a client last wrote to each slot. A read needs only the writes to its own slot. A write
// elsewhere, whose answer told the client nothing, may still be on its way.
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
    std::size_t answers = 0;  // How many its plan gets.
    std::string refusal;      // What is wrong with its words; EXEC reports it, as Redis does.
};

// From MULTI to EXEC or DISCARD.
struct Transaction {
    std::vector<Queued> queue;
    std::size_t ops = 0;
    std::size_t bytes = 0;
    std::size_t memory = 0;  // Those bytes, and what the queue needs to keep them.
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
    std::string keyspace;  // The one that the client had selected,
    std::string database;  // and what it called that (Connection::database).
    std::size_t bytes = 0;

    [[nodiscard]] bool empty() const { return bytes == 0; }
};

// The options of CLIENT TRACKING (tracking.h).
struct Tracked {
    enum class Opt : std::uint8_t { kNo, kIn, kOut };

    std::uint64_t redirect = 0;
    bool is_broken = false;  // An invalidation has found that client gone.
    bool broadcasts = false;
    std::vector<Bytes> prefixes;
    Opt opt = Opt::kNo;
    bool opts_next = false;  // CLIENT CACHING was the last command,
    bool is_opted = false;   // or the one before this command or transaction.
    bool skips_own = false;
    std::string own_name;  // Its writes carry this name if it skips its own.

    // Whether the client may cache what the present command reads.
    [[nodiscard]] bool caches() const { return (opt == Opt::kIn) == is_opted; }
};

// What holds for all commands of a connection that serves one request of another protocol.
struct OuterRequest {
    time::Budget budget;
    MonoTime blocks_until;  // A blocking command times out then at the latest.
    model::Certificate* certificate = nullptr;
    model::Explanation* explanation = nullptr;
    bool has_hung_up = false;  // Then its later blocking commands take nothing.
};

struct Connection {
    // A client with more unsent pushes than this is disconnected.
    static constexpr std::size_t kPushesBytesMax = std::size_t{32} << 20;

    // Whether it has chosen its keyspace. Until then, a refusal may mean a mistake in its URL.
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

    // rights.h keeps these.
    std::string certified_name;  // See world::Stream.
    std::vector<std::string> certified_keys;
    service::Login login;              // Empty: it is a stranger.
    bool needs_login = false;          // See note_refused_login().
    std::string own_keyspace;          // That of its user when it logged in, if any.
    commands::Permit permit;           // Its user's rights in its keyspace,
    std::uint64_t rights_version = 0;  // as of this version.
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
    OwnWrites written;                 // By commands whose answers show no other client's writes.
    std::optional<service::Region>
        region;  // Where it is. nullopt: looked up by its address on first use.

    model::Level last_read = model::Level::kStrong;  // The level of a read since its last write.

    // What a failover could take from it (model::Context::session). Each request renews `seen`.
    model::SessionToken at_stake;
    // No loss up to this one concerns the connection while it stays in this keyspace.
    std::pair<std::uint64_t, KeyspaceId> no_loss_up_to;

    model::LastMessage last_message;

    std::optional<OpenSnapshot> open;
    std::optional<Transaction> transaction;
    std::map<Bytes, model::Version> watched;  // All in the keyspace above.
    std::size_t watched_bytes = 0;  // Of their names; it counts only while there are some.

    Subscriptions subscribed;
    std::optional<Tracked> tracked;

    // A push never overtakes the reply to a command that has begun.
    Bytes pushes;
    std::function<void()> on_push;
    std::function<void()> hang_up;  // Closes the connection as soon as the caller waits.

    bool has_told_reactors = false;  // Its next reply waits until they have heard.
    bool closing = false;            // Close after the reply to this command.

    void push(ByteView encoded) {
        if (pushes.size() > kPushesBytesMax) {
            hang_up();
            return;
        }
        pushes += encoded;
        on_push();
    }

    // What it keeps for EXEC counts as in flight.
    [[nodiscard]] std::size_t queued_bytes() const {
        return (transaction ? transaction->memory : 0) + (watched.empty() ? 0 : watched_bytes);
    }

    // Whatever transaction it is in will not commit.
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
    // Returns what it has said about levels, or what its user says in its place.
    [[nodiscard]] service::Consistency wanted_consistency() const {
        return login ? consistency.or_level_of(login.user()) : consistency;
    }
    // Whether that command may tell it of a key that it has not named.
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

    // For RESET. What the client has seen stays seen: pools reset connections between two uses.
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
