// Notes the events that follow from no command of the directory (directory/apply/commands.cc): what
// users have changed, and how the nodes are. Nothing waits for a note, so an event never delays or
// fails the change itself. The price is that a node that crashes right after a change may lose it.
#pragma once

#include "node/assembly.h"

namespace distkv::node {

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
