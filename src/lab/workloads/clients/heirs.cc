// An operator gives one prefix after another to a child, at the moment when clients begin to use
// it. Either the child opens, or it is dropped because a key has reached the parent first. No
// acknowledged key may end up where nobody reads it.
#include "workloads/support/depositing.h"

namespace distkv::workloads {

namespace {

constexpr std::size_t kHeirsMax = 3;  // Each makes the run slower.

class Heirs final : public Depositing {
public:
    explicit Heirs(Testbed& bed) : Depositing(bed, "family") {}

    void check_settled(const node::Running& leader) override {
        for (const auto& [id, keyspace] : leader.directory.state().contents().keyspaces) {
            if (keyspace.prefix.empty() || keyspace.state != directory::KeyspaceState::kLive) {
                continue;
            }
            ++bed_.counter("children opened");
            if (keyspace.is_opening && bed_.dead().empty()) {
                bed_.miss(fmt::format("keyspace {} is still opening", keyspace.name));
            }
        }
    }

private:
    [[nodiscard]] std::string prefix() const override { return fmt::format("p{}:", begun_); }

    Task<void> operate(node::Running& running, KeyspaceId id) override {
        base::Rng& rng = running.world.rng();
        if (is_late() || rng.below(4) != 0 ||
            running.directory.state().find(id)->children.size() >= kHeirsMax) {
            co_return;
        }
        ++begun_;
        const std::string name = fmt::format("heir{}", begun_);
        const std::string its = prefix();
        const auto gap = rng.below(2) == 0 ? 1ms : 500ms;
        co_await pause(running.world, gap);
        if (auto command = plan_keyspace(bed_, running, name, rng.below(run_.regions.size()))) {
            command->policy.parent = id;
            command->policy.prefix = its;
            created_ += co_await submit(running, *std::move(command), 3s) ? 1 : 0;
        }
    }

    std::uint64_t begun_ = 0;
    std::uint64_t& created_ = bed_.counter("children created");
};

}  // namespace

std::unique_ptr<Workload> make_heirs(Testbed& bed) {
    return std::make_unique<Heirs>(bed);
}

}  // namespace distkv::workloads
