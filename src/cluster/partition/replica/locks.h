// The locks of transactions on the keys of one partition. They live in the memory of its leader: a
// new tenure has none. Intents (state/transactions.h) take over from them. An attempt that only
// reads has *shared* locks, which stop only writers. All others are exclusive.
//
//     loose ── step 3 begins ──► firm ── its entry is appended ──► logged ── applied ──► gone
//
// A holder is *loose* while its attempt still fetches keys, and *firm* once it has begun to prepare
// or decide (step 3 in txn/messages.h). An older transaction takes the keys of a loose holder, and
// so does any request that meets them after kLockLapse. A loose holder can thus vanish in any call
// of LocalReplicas::holder_of(). A firm holder waits for no lock, so nothing deadlocks.
#pragma once

#include "partition/state/transactions.h"

namespace distkv::partition {

// Loose locks lapse this long after their holder's last fetch.
inline constexpr Duration kLockLapse = std::chrono::seconds(2);

class Locks {
public:
    // The locks of one attempt. It has all of them, or has lost all.
    struct Holder {
        AttemptId attempt;
        std::uint64_t number = 0;  // Unique in the tenure, so that a new lock is not the lost one.
        Hlc age;                   // The stamp of its oldest request.
        Hlc floor;                 // Its commit stamp will be above this.
        MonoTime lapses_at{};
        bool is_shared = false;
        bool is_firm = false;
        std::vector<Bytes> keys;

        [[nodiscard]] bool has_lapsed(MonoTime now) const { return !is_firm && now >= lapses_at; }
        // A request's new attempt also takes what its last one has left.
        [[nodiscard]] bool yields_to(const Holder& other) const {
            return !is_firm && std::tie(other.age, attempt) < std::tie(age, other.attempt);
        }
    };

    [[nodiscard]] bool empty() const { return holders_.empty(); }
    [[nodiscard]] const std::map<AttemptId, Holder>& holders() const { return holders_; }

    // Both return null if there is none.
    [[nodiscard]] Holder* find(const AttemptId& attempt);
    [[nodiscard]] Holder* writer_of(ByteView key);  // Its lock is exclusive.

    // In the order in which they locked the key. Valid until the locks change.
    [[nodiscard]] std::span<const AttemptId> holders_of(ByteView key) const;

    // Returns a key of a holder that is not loose, if there is one.
    [[nodiscard]] std::optional<Bytes> any_firm_key() const;

    Holder& add(const AttemptId& attempt, Hlc age);
    // The key must be free, unless all its holders share it.
    void lock(Holder& holder, ByteView key);

    // These return the keys that the holder has given up.
    std::vector<Bytes> remove(const AttemptId& attempt);
    // Looks at up to `count` of the first `unseen` keys, and frees those that are not written.
    std::vector<Bytes> free_read(Holder& holder, const WrittenKeys& written, std::size_t& unseen,
                                 std::size_t count);
    // The holder keeps `written` until that entry is applied. The entry adds `bytes` to the record.
    std::vector<Bytes> note_logged(Holder& holder, const WrittenKeys& written, std::uint64_t index,
                                   std::size_t bytes);

    void note_applied(std::uint64_t index) {
        while (!logged_.empty() && logged_.front().index <= index) {
            drop_first_logged();
        }
    }
    [[nodiscard]] std::size_t logged_bytes() const { return logged_bytes_; }

    // No attempt gets its first lock here before this: a Clear or a split is waiting.
    MonoTime barred_until{};

private:
    struct Logged {
        std::uint64_t index = 0;
        AttemptId attempt;
        std::size_t bytes = 0;
    };
    void drop_first_logged();
    void unlock(const AttemptId& attempt, ByteView key);

    std::map<AttemptId, Holder> holders_;
    // Invariant: the keys of all holders. Each has one holder, or several that share it.
    std::map<Bytes, std::vector<AttemptId>, std::less<>> keys_;
    std::deque<Logged> logged_;  // Indexes ascend.
    std::size_t logged_bytes_ = 0;
    std::uint64_t last_number_ = 0;
};

}  // namespace distkv::partition
