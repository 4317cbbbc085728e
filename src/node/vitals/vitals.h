// What only a node itself knows: what it uses, what it has served in the last hour, and who its
// clients are. Any node asks the others for these, so a browser needs to reach only one.
//
// A question (peer::Service::kVitals) is one letter, followed by the request in JSON. The answer is
// JSON.
#pragma once

#include "admin/api/nodes.h"
#include "node/assembly.h"
#include "node/staleness.h"

namespace distkv::node {

class Vitals {
public:
    // Each reactor has one. Only the first takes samples, and is asked.
    Vitals(Running& node, const StalenessWatch& staleness, admin::TlsFacts tls);

    Task<void> run();
    std::vector<http::HttpRoute> routes();

private:
    // The counters since the start, of one reactor or of all.
    struct Reading {
        metrics::Histogram times;
        std::uint64_t errors = 0;
        std::uint64_t connections = 0;
        std::optional<Duration> lag = {};
    };
    Reading read_reactor();
    Task<std::optional<Reading>> read_node();  // nullopt: a reactor has not answered.
    [[nodiscard]] Duration cpu_time() const;

    template <class Answer>
    Task<Result<Answer>> ask(NodeId node, char letter, wire::Json request);
    Task<Result<Bytes>> serve(Bytes question);
    Task<admin::NodeVitals> own_vitals();
    Task<admin::ClientList> own_clients();
    Task<Result<admin::NodeList>> list_nodes(admin::Call& call);

    Running& node_;
    const StalenessWatch& staleness_;
    admin::TlsFacts tls_;
    std::deque<admin::NodeSample> samples_;  // Oldest first.
    world::Counterparts<Vitals> reactors_{node_.world, *this};
};

// Notes the events that follow from no command of the directory (directory/apply/commands.cc): what
// users have changed, and how the nodes are. Nothing waits for a note, so an event never delays or
// fails the change itself. The price is that a node that crashes right after a change may lose it.

class EventNotes {
public:
    // Each reactor has one. It takes over service::Service::note_change.
    explicit EventNotes(Running& node);

    // Makes each administrator's route note its successes, and adds the route that lists events.
    void add_to(std::vector<http::HttpRoute>& routes);

    // Watches the nodes while this one leads the directory.
    Task<void> run();

private:
    // Returns false if too many notes are under way.
    bool note(directory::Event event);

    Running& node_;
    world::Scope noting_{node_.world.scheduler()};
};

}  // namespace distkv::node
