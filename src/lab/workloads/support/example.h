// The base of the workloads that play the applications of examples/. They send the same commands,
// and treat failures as examples/planet.py does.
#pragma once

#include "node/settings/settings.h"
#include "time/hlc.h"
#include "workloads/support/transactions.h"

namespace distkv::workloads {

class Example : public Transacting {
public:
    Example(Testbed& bed, std::string name) : Transacting(bed), name_(std::move(name)) {}

    // Nodes record requests as real servers do, so that path meets the faults too.
    void configure(NodeId /*node*/, node::AssemblyOptions& options) override {
        options.trace = node::trace_options(node::Settings());
    }

protected:
    struct Caller {
        World& world;
        std::string level;
        bool is_auditor = false;  // It only reads, so it goes on when the run is quiet.
        RespClient link{world};
    };
    struct Event {
        std::string id;
        std::string data;
        Hlc at;
    };

    // Repeats the command, through one node after another, until it has a definite answer. An error
    // is one only if `refusals` has its first word. The outcome is unknown until this returns, and
    // it never does if the machine crashes or the run becomes quiet first.
    Task<wire::RespValue> insist(Caller& caller, Words command, std::string refusals = "");

    // Appends the events of the stream that come after those in `events`.
    Task<void> read_on(Caller& caller, std::string stream, std::vector<Event>& events,
                       std::size_t page_size);

    void breaks(std::string_view promise) { violate(fmt::format("{}: {}", name_, promise)); }

private:
    std::string name_;
};

class AuditedExample : public Example {
public:
    using Example::Example;

protected:
    // Calls audit() again and again. The last call begins when the run is quiet. If all has healed,
    // that call must end.
    Task<void> keep_auditing(World& world);
    virtual Task<void> audit(Caller& auditor) = 0;

private:
    void check_at_end(bool all_healed) final;

    bool has_last_audit_ = false;
};

}  // namespace distkv::workloads
