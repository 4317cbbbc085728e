// Listens to partitions for the clients of this node: one loop for each partition, however many
// clients there are. A loop ends a while after its keyspace is no longer wanted. The events of a
// child count as its parent's.
#pragma once

#include "service/cluster.h"
#include "world/scope.h"
#include "world/signal.h"
#include "world/world.h"

namespace distkv::service {

class EventWatch {
public:
    class Listener {
    public:
        Listener() = default;
        virtual ~Listener() = default;
        Listener(const Listener&) = delete;
        Listener& operator=(const Listener&) = delete;

        [[nodiscard]] virtual bool wants(KeyspaceId keyspace) const = 0;
        // Each event comes once, in the order of its partition's log. A message also comes after
        // the previous message of its publisher, even if that went through another partition.
        virtual void hear(KeyspaceId keyspace, const model::Event& event) = 0;
        // Called after the events that a partition has sent together, such as those of one command.
        virtual void end_page() {}
        // Events of these slots may be missing, or the partition has not answered for long. For
        // changes it is also called when a loop begins, the home changes, or a loop leaves it.
        virtual void miss(KeyspaceId keyspace, model::SlotRange slots) = 0;
    };

    EventWatch(World& world, Cluster& cluster, model::Topic topic, Listener& listener);

    // Both start the loops that are not running yet.
    void listen(KeyspaceId keyspace);
    void listen(KeyspaceId keyspace, SlotId slot);

    // Returns when every loop of these keyspaces has begun: whatever happens later is heard.
    Task<Result<void>> begun(std::vector<KeyspaceId> keyspaces, time::Budget budget);

    [[nodiscard]] Hlc last_heard(KeyspaceId keyspace, SlotId slot) const;
    // Makes a read of that slot show every change that was heard so far.
    void catch_up(model::Context& context, SlotId slot) const;

    // Returns an age such that the listener has heard of every write acknowledged at least that
    // long ago, or kAnyAge if none is known. For a while after this call the loops ask more often,
    // to keep the age low.
    Duration age(KeyspaceId keyspace);

private:
    struct Heard {  // What was acknowledged before `time` is in the entries up to `stamp`.
        MonoTime time;
        Hlc stamp;
    };
    struct Partition {
        model::SlotRange slots;
        Hlc heard;
        Hlc passed_on;  // The listener has the events up to this. `heard` may be ahead.
        MonoTime asked_at;
        MonoTime eager_until{};
        std::optional<Heard> complete = {};
        // Becomes `complete` once the transactions up to its stamp have finished.
        std::optional<Heard> unfinished = {};

        void take(const model::Coverage& coverage, MonoTime sent_at);
    };
    struct Source {
        KeyspaceId keyspace;  // As the listener knows it.
        KeyspaceId member;    // The same, or one of its children.

        auto operator<=>(const Source&) const = default;
    };
    using LoopKey = std::pair<Source, SlotId>;  // The slot after the partition's last.

    [[nodiscard]] std::vector<Source> sources_of(KeyspaceId keyspace) const;
    [[nodiscard]] Hlc heard(Source source, SlotId slot) const;
    Duration age(Source source);
    [[nodiscard]] const Partition* loop_of(Source source, SlotId slot) const;
    void start(Source source, model::SlotRange slots);
    bool follow_splits(Source source, Partition& partition, bool has_heard_all = false);
    void start_children(KeyspaceId keyspace, model::SlotRange slots);
    Task<void> run(Source source, Partition& partition);
    Task<void> pass_on(Source source, Partition& partition, const model::EventPage& page);
    [[nodiscard]] bool is_owed(Source source, model::MessagePlace message) const;
    Task<Result<void>> wait_while_owed(Source source, model::MessagePlace message);
    Task<Result<void>> wait_until_begun(std::vector<KeyspaceId> keyspaces);

    World& world_;
    Cluster& cluster_;
    model::Topic topic_;
    Listener& listener_;
    std::map<LoopKey, Partition> partitions_;
    world::Signal begun_;
    world::Signal passed_on_{world_.scheduler()};
    world::Scope loops_;
};

}  // namespace distkv::service
