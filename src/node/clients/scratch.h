// Holds the keys of the consistency level `none`. They live only in this node's memory, separate
// from the keyspace's other keys, and are never logged or replicated. When the table is full, the
// least recently used keys are evicted.
#pragma once

#include <list>

#include "commands/workspace.h"
#include "coordinator/border.h"
#include "partition/machine/applied_keys.h"
#include "service/cluster.h"
#include "world/counterparts.h"

namespace distkv::node {

class Scratch final : commands::Source {
public:
    static constexpr std::size_t kBytesMax = std::size_t{64} << 20;

    explicit Scratch(World& world);

    // These work like their counterparts in service::Keys and service::Scans, but never wait.
    Result<model::Reply> run(const model::Context& context, std::span<const model::Op> ops,
                             std::span<const model::Watched> watched = {});
    service::ScanPage scan(KeyspaceId keyspace, service::ScanFrom from);
    model::KeyCount count(KeyspaceId keyspace);
    void flush(KeyspaceId keyspace);
    // Fills in the certificate and the explanation, as run() does.
    void certify(const model::Context& context) const;

    [[nodiscard]] std::size_t bytes() const { return bytes_; }
    [[nodiscard]] std::uint64_t evicted() const { return evicted_; }

private:
    struct Name {
        KeyspaceId keyspace;
        SlotId slot = {};
        Bytes key = {};

        auto operator<=>(const Name&) const = default;
    };
    struct Entry {
        crdt::KeyState core;
        std::map<std::pair<crdt::Tag, Bytes>, crdt::KeyState> parts;
        std::size_t bytes = 0;
        std::list<const Name*>::iterator place;  // In `by_use_`.
    };
    using Entries = std::map<Name, Entry>;

    Result<void> core(model::KeyName& name, crdt::KeyState& into) override;
    Result<void> element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                         crdt::KeyState& into) override;
    [[nodiscard]] Hlc last_gone(ByteView key) const override { return gone_.last_written(key); }
    lua::Interpreter& interpreter() override { return interpreter_; }

    // Adds to `unswept` the keys that still hold elements of a former value.
    Result<model::Reply> evaluate(const model::Request& request, std::vector<Bytes>& unswept);
    void store(commands::OpenKey& key);
    void erase(Entries::iterator entry);
    [[nodiscard]] crdt::Type type_of(const Entry& entry) const;

    World& world_;
    lua::Interpreter interpreter_;
    base::Rng rng_;
    // The timestamp of the last write. It is a mere counter, far below any real time, so it never
    // advances a client's session.
    model::Dot last_;
    KeyspaceId keyspace_;  // Of the running request.
    Entries entries_;
    std::list<const Name*> by_use_;  // The least recently used comes first.
    partition::LastWrites gone_;
    std::size_t bytes_ = 0;  // Invariant: the sum of the entries' bytes.
    std::uint64_t evicted_ = 0;
};

// All connections of a node must see the same such keys. So only the table of the first reactor is
// used, and the other reactors send their requests there.
class NodeScratch {
public:
    NodeScratch(World& world, const directory::State& state, coordinator::Border& border)
        : state_(state), border_(border), own_(world), reactors_(world, *this) {}

    Task<Result<model::Reply>> run(model::Context context, std::vector<model::Op> ops,
                                   std::vector<model::Watched> watched);
    Task<std::vector<Result<model::Done>>> run_each(model::Context context,
                                                    std::span<const model::Op> ops);
    Task<Result<service::ScanPage>> scan(KeyspaceId keyspace, service::ScanFrom from);
    Task<Result<model::KeyCount>> count(KeyspaceId keyspace);
    Task<Result<Hlc>> flush(KeyspaceId keyspace);

    [[nodiscard]] const Scratch& own() const { return own_; }

private:
    Result<model::Reply> run_here(const model::Context& context, std::span<const model::Op> ops,
                                  std::span<const model::Watched> watched);

    const directory::State& state_;
    coordinator::Border& border_;
    Scratch own_;
    world::Counterparts<NodeScratch> reactors_;
};

}  // namespace distkv::node
