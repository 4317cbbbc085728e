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

    // sweep_on() and compare_some() each do a bounded amount of work. `applied` has the positions
    // in the source's commands that the keyspace has reached. All three fail with kInvalid, naming
    // the key, if one differs although both sides have had the same commands.
    Task<Result<void>> sweep_on(Shards& source);
    // Compares open keys in rounds, with a rest after each round. It takes at least as many keys as
    // touch() has opened since the last call, so that it keeps up.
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
    // The open keys. One with an offset was found to differ when its shard was at that offset. That
    // is no error yet, since the keyspace may be behind. But if no command up to that offset
    // touches the key, the difference is real.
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
