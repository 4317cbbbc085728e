// Says changes as commands of Redis 7, in RESP. It is pure.
#pragma once

#include "commands/copies/stream_parts.h"
#include "crdt/field.h"
#include "migrate/link.h"

namespace distkv::migrate {

class RedisWriter {
public:
    // Takes a whole change, or a further piece of the last one, or a change to some elements of a
    // hash, set or sorted set. kInvalid: Redis has no such type.
    Result<void> add(const model::Change& change);
    // No further piece of the last key follows.
    void end_key();
    // Deletes what was written of the last key, and ignores its further pieces.
    void drop_key();
    void command(const Words& words);

    Bytes take() { return std::exchange(out_, {}); }

private:
    using Id = commands::stream_parts::Id;
    // The entries come last, but Redis needs them first. So the rest waits.
    struct Stream {
        commands::stream_parts::Head head;
        std::uint64_t length = 0;
        std::optional<Id> first;
        std::vector<Words> groups;
        std::vector<Words> readers;  // Consumers and their claims.
        std::map<Id, bool> pending;  // Whether the stream has that entry.
        std::optional<Id> written;   // The last id that Redis has.
        std::size_t bytes = 0;
    };

    void add_elements(const model::Change& change);
    Result<void> add_part(const commands::stream_parts::Part& part);
    void add_entry(const commands::stream_parts::Entry& entry);
    void add_placeholders(std::optional<Id> below);
    void end_stream();

    Bytes out_;
    std::optional<Bytes> key_;
    crdt::Type type_ = crdt::Type::kNone;
    std::optional<std::uint64_t> expires_ms_;
    Stream stream_;
};

}  // namespace distkv::migrate
