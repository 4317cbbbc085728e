// The blocks of numbers that this node has leased, for SEQUENCE.
//
// A block is used only once its lease is acknowledged, by a second region too if there is one. So
// a failure skips numbers, and never repeats them. A sequence has one lease in flight at a time.
#pragma once

#include "service/service.h"
#include "world/signal.h"

namespace distkv::resp {

class Sequences {
public:
    static constexpr std::size_t kNameBytesMax = 1024;
    static constexpr std::size_t kBlocksMax = 4096;  // Further sequences lease number by number.
    static constexpr std::uint64_t kBlockSizeMax = 16'384;
    // A block expires after this time. Otherwise a quiet node could hand out a number long after
    // the other nodes have passed it, or long after a FLUSHDB.
    static constexpr Duration kLapsesAfter = std::chrono::seconds(1);

    struct Number {
        std::int64_t value = 0;
        Hlc leased_at;
    };

    explicit Sequences(service::Service& service) : service_(service) {}

    // The caller sets the deadline: this may wait for the leases of others.
    Task<Result<Number>> next(model::Context context, ByteView name);
    void lapse_all(KeyspaceId keyspace);

private:
    struct Block {
        explicit Block(world::Scheduler& scheduler) : leased(scheduler) {}

        Number last;
        std::uint64_t left = 0;
        std::uint64_t size = 0;
        MonoTime lapses;
        std::uint64_t callers = 0;  // The block stays in the map while callers use it.
        bool is_leasing = false;
        world::Signal leased;
    };

    Block* find_or_add(KeyspaceId keyspace, ByteView name);
    Task<Result<void>> renew(Block& block, model::Context context, ByteView name);

    service::Service& service_;
    std::map<std::pair<KeyspaceId, Bytes>, Block> blocks_;
    MonoTime sweeps_from_;
};

}  // namespace distkv::resp
