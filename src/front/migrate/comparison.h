// Compares a source with the keyspace that follows it, while both change.
//
// A *sweep* visits all keys of both sides once. A key is *open* if a command has changed it since
// it was last found equal. So both sides are equal once the sweep has ended, no key is open, and
// the keyspace has all commands. If too many keys are open, a new sweep takes their place.
//
// No command may be applied while a step runs.
#pragma once

#include "migrate/note.h"
#include "migrate/source.h"

namespace distkv::migrate {

class Comparison {
public:
    explicit Comparison(const Keyspace& keyspace) : keyspace_(&keyspace) {}

    void touch(ByteView key);

    // Each does a bounded part. `applied` has the places that the keyspace has reached.
    // They fail with kInvalid, naming the key, if one differs for good.
    Task<Result<void>> sweep_on(Shards& source);
    // Takes open keys in rounds, with a rest after each. It keeps up with touch().
    Task<Result<void>> compare_some(Shards& source, std::span<const ReplicaPosition> applied);
    // Takes all open keys.
    Task<Result<void>> compare_rest(Shards& source, std::span<const ReplicaPosition> applied);

    [[nodiscard]] bool has_swept() const { return !source_cursor_ && !keyspace_cursor_; }
    [[nodiscard]] std::size_t open() const { return open_.size(); }
    [[nodiscard]] std::uint64_t swept() const { return swept_; }
    [[nodiscard]] std::uint64_t compared() const { return compared_; }

private:
    Result<Words> next_open(const Shards& source, std::span<const ReplicaPosition> applied,
                            bool takes_large);
    Task<Result<void>> compare(Shards& source, Words keys);

    const Keyspace* keyspace_;
    std::size_t swept_shards_ = 0;
    std::optional<Bytes> source_cursor_ = "0";
    std::optional<Bytes> keyspace_cursor_ = "snapshot";
    // With an offset of its shard, the key differed by then. A command up to there must explain it.
    std::map<Bytes, std::optional<std::uint64_t>, std::less<>> open_;
    std::size_t open_bytes_ = 0;
    std::set<Bytes> large_;  // DUMP of these stalls the source. They wait for compare_rest().
    Bytes round_at_;         // The first key that this round has not taken.
    MonoTime rests_until_;
    std::size_t owed_ = 0;  // Keys that were opened since the last step.
    std::uint64_t swept_ = 0;
    std::uint64_t compared_ = 0;
};

}  // namespace distkv::migrate
