// An operator gives a keyspace one new name after another. Each rename closes the connections of
// its clients, and those that come back may ask a node that has not heard of the newest name. In
// the end the keyspace must have all its keys.
#include "workloads/support/depositing.h"

namespace distkv::workloads {

namespace {

class Renames final : public Depositing {
public:
    explicit Renames(Testbed& bed) : Depositing(bed, "renamed") {}

private:
    [[nodiscard]] std::string prefix() const override { return "n"; }

    Task<void> operate(node::Running& running, KeyspaceId id) override {
        if (is_late() || running.world.rng().below(4) != 0) {
            co_return;
        }
        const directory::State& state = running.directory.state();
        directory::RenameKeyspace command{id, state.find(id)->name,
                                          fmt::format("renamed-{}", ++names_),
                                          state.contents().settings.version};
        count("keyspaces renamed", co_await submit(running, std::move(command), 3s) ? 1 : 0);
    }

    std::uint64_t names_ = 0;
};

}  // namespace

std::unique_ptr<Workload> make_renames(Testbed& bed) {
    return std::make_unique<Renames>(bed);
}

}  // namespace distkv::workloads
