// An ordered map with snapshots: each change has a sequence, and the state after any pinned
// sequence can still be read. A version that no pin can see any more is dropped at once, so without
// pins each key has one version.
//
// A superseded version is seen by the pins between its own sequence and that of its successor. It
// is kept in the list of the newest of them; when that pin goes, it moves to the next older one
// that sees it, or is dropped. So letting a pin go costs what it alone held, not a sweep.
#pragma once

#include <forward_list>

#include "storage/engine.h"

namespace distkv::memory_engine {

using storage::Batch;

class MemoryTable {
public:
    MemoryTable() = default;
    MemoryTable(const MemoryTable&) = delete;
    MemoryTable& operator=(const MemoryTable&) = delete;

    // Keeps the state after `sequence()` readable. The table must outlive it.
    class Pin {
    public:
        // The sequence must be the newest one, or pinned already.
        Pin(MemoryTable& table, std::uint64_t sequence);
        ~Pin();
        Pin(const Pin&) = delete;
        Pin& operator=(const Pin&) = delete;

        [[nodiscard]] const MemoryTable* table() const { return &table_; }
        [[nodiscard]] std::uint64_t sequence() const { return sequence_; }

    private:
        MemoryTable& table_;
        std::uint64_t sequence_;
    };

    // Takes effect as one change, under the next sequence.
    void apply(const Batch& batch);

    // Loads entries as they stood after `sequence`. Call it before anything else; no key twice.
    void restore(std::uint64_t sequence, const Batch& puts);
    [[nodiscard]] std::uint64_t newest() const { return newest_; }

    // Returns null if there is no such key. A value found under a pinned sequence stays valid until
    // the pin is destroyed.
    [[nodiscard]] const Bytes* find(ByteView key, std::uint64_t at) const;

    struct Entry {
        const Bytes* key;
        const Bytes* value;
    };
    // The first entry not below `key`, or (`beyond`) above it.
    [[nodiscard]] std::optional<Entry> find_from(ByteView key, bool beyond, std::uint64_t at) const;

    // Including those that only pins can see.
    [[nodiscard]] std::size_t keys() const { return keys_.size(); }
    [[nodiscard]] std::size_t versions() const { return versions_; }
    [[nodiscard]] std::size_t bytes() const { return bytes_; }

private:
    struct Version {
        std::uint64_t sequence;
        std::optional<Bytes> value;  // nullopt marks a removal.
    };
    using Versions = std::forward_list<Version>;  // Newest first, never empty.
    using Keys = std::map<Bytes, Versions, std::less<>>;
    struct Superseded {
        Bytes key;
        std::uint64_t sequence;
        std::uint64_t successor;
    };
    struct Pinned {
        std::size_t pins = 0;
        std::vector<Superseded> held;
    };

    void change(const Batch& batch);
    void set(ByteView key, std::optional<Bytes> value);
    void remove_range(ByteView from, ByteView until);
    void set_newest(Keys::iterator at, std::optional<Bytes> value);
    void settle(Superseded version);
    void drop(const Superseded& version);
    void unpin(std::uint64_t sequence);
    void count_out(const Bytes& key, const Version& version);

    static const Bytes* visible(const Versions& versions, std::uint64_t at);

    Keys keys_;
    std::map<std::uint64_t, Pinned> pinned_;
    std::uint64_t newest_ = 0;
    std::size_t versions_ = 0;
    std::size_t bytes_ = 0;
};

}  // namespace distkv::memory_engine
