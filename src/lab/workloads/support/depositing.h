// The base of workloads in which an operator does something to a keyspace of its own. Meanwhile
// clients at all nodes write each key once, alone or in a transaction. In the end one reads them
// all: each acknowledged key must be there, and no refused or expired one.
#pragma once

#include "workloads/support/application.h"

namespace distkv::workloads {

// Plans a keyspace in all regions, with its home in the given one.
Result<directory::CreateKeyspace> plan_keyspace(const Testbed& bed, node::Running& running,
                                                std::string name, std::size_t home);

class Depositing : public Application {
public:
    Depositing(Testbed& bed, std::string keyspace)
        : Application(bed), keyspace_(std::move(keyspace)) {}

    void start_on_server(world::Scope& tasks, node::Running& running) override;
    void start_on_client(world::Scope& tasks, World& world) override;

protected:
    // Called now and then at the leader of the directory, once the keyspace exists.
    virtual Task<void> operate(node::Running& running, KeyspaceId id) = 0;
    // May change the policy with which the keyspace is created.
    virtual void shape(directory::Policy& /*policy*/) const {}
    // Returns how the next key begins. Its value is the same as its name.
    [[nodiscard]] virtual std::string prefix() const = 0;

    [[nodiscard]] bool is_late() const { return bed_.now() > run_.length * 3 / 5; }
    // The keyspace fails over only without loss, whatever happens to the default one.
    [[nodiscard]] bool is_excused() const final { return false; }
    [[nodiscard]] virtual bool may_have_lost() const { return false; }

    bool stays_empty_ = false;  // While this is set, clients write nothing.

private:
    Task<void> tend(node::Running& running);
    Task<void> deposit(World& world);
    Task<void> read_back(World& world);
    void check_at_end(bool all_healed) final;

    std::string keyspace_;  // Its newest name.
    std::optional<KeyspaceId> id_;
    std::optional<Hlc> created_;  // The stamp of the first request to create it.
    std::map<std::string, Outcome> keys_;
    std::set<std::string> brief_;  // These keys expire long before the end.
    bool is_read_back_ = false;
};

}  // namespace distkv::workloads
