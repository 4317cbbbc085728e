// An operator takes a keyspace out of the last region, and pins it to the others. Its keys and
// values carry a marker. Links between the regions inside are cut, so that calls take detours. The
// checks are:
//
//  - Once it is pinned, no disk outside has the marker.
//  - No key that is written from then on is in a frame from or to a node outside.
//  - No log line has the marker.
#include "directory/pins.h"
#include "workloads/support/customs.h"
#include "workloads/support/depositing.h"

namespace distkv::workloads {

namespace {

constexpr std::string_view kResidents = "residents";
constexpr std::string_view kMarker = "Mustermann:";
constexpr std::string_view kLateMarker = "Mustermann:pinned:";

class Residents final : public Depositing {
public:
    explicit Residents(Testbed& bed) : Depositing(bed, std::string(kResidents)) {
        bed.planet.fabric().tap = [this](NodeId from, NodeId to, ByteView frame) {
            inspect(from, to, frame);
        };
        bed.planet.stage().diary = [this](std::string_view line) {
            if (line.contains(kMarker)) {
                bed_.violate("a log line names a pinned key: " + std::string(line));
            }
            if (run_.story) {
                run_.story(line);
            }
        };
        bed.on.event.emplace_back([this](node::Running& running) { watch(running); });
        for (Duration at = run_.length / 3; at < run_.length * 3 / 4; at += 3s + up_to(rng_, 20s)) {
            bed.after(at, [this] { cut_inner_links(up_to(rng_, 5s)); });
        }
    }

    void check_settled(const node::Running& leader) override {
        if (is_pinned_) {
            search_disks();
        } else if (const auto id = leader.directory.state().keyspace_named(kResidents);
                   id && leader.directory.state().find(*id)->pin.is_set() && bed_.dead().empty()) {
            bed_.miss("the keyspace is still pinning");
        }
    }

private:
    [[nodiscard]] std::string prefix() const override {
        return std::string(is_pinned_ ? kLateMarker : kMarker);
    }
    [[nodiscard]] bool is_outside(NodeId node) const {
        const auto found = bed_.layout.regions.find(node);
        return found != bed_.layout.regions.end() && found->second == run_.regions.back();
    }

    Task<void> operate(node::Running& running, KeyspaceId id) override {
        const directory::State& state = running.directory.state();
        const directory::Keyspace& keyspace = *state.find(id);
        if (bed_.now() < pins_at_ || is_late() || keyspace.pin.is_set()) {
            co_return;
        }
        const model::RegionId outside = *state.region_named(run_.regions.back());
        std::vector<model::RegionId> inside = keyspace.regions;
        if (std::erase(inside, outside) == 0) {
            std::ranges::sort(inside);
            const directory::Pin pin{inside, Hlc::at(running.clock.stamping_wall())};
            co_await submit(running,
                            directory::set_policy(id, keyspace, &directory::Policy::pin, pin), 3s);
            co_return;
        }
        if (state.find(*state.branch_of(id, {}))->region == outside) {  // Its home must go first.
            inside.push_back(outside);
        }
        co_await submit(running, directory::SetRegions{id, keyspace.policy_version, inside}, 3s);
    }

    void watch(const node::Running& running) {
        const directory::State& state = running.directory.state();
        if (is_pinned_ || state.revision() <= revision_seen_) {
            return;
        }
        revision_seen_ = state.revision();
        const auto id = state.keyspace_named(kResidents);
        if (id && state.find(*id)->pin.is_set() &&
            directory::unconfirmed_nodes(state, *state.find(*id)).empty()) {
            is_pinned_ = true;
            ++bed_.counter("pins confirmed");
            search_disks();
        }
    }

    void search_disks() {
        for (const NodeId node : bed_.joined) {
            // A disk that has gone back to a backup has what it had then.
            if (!is_outside(node) || bed_.dead().contains(node) || bed_.facts.disk_was_restored) {
                continue;
            }
            if (const auto file = Customs::find_on_disk(kMarker, bed_.planet.node(node))) {
                bed_.violate(
                    fmt::format("node {} is outside the pin, and has a key in {}", node, *file));
            }
        }
    }

    void inspect(NodeId from, NodeId to, ByteView frame) {
        if (!is_outside(from) && !is_outside(to)) {
            return;
        }
        if (!is_pinned_) {
            found_ += customs_.is_in_frame(kMarker, frame) ? 1 : 0;
        } else if (customs_.is_in_frame(kLateMarker, frame) && !bed_.facts.disk_was_restored) {
            bed_.violate(fmt::format("a frame from node {} to node {} has a pinned key", from, to));
        }
    }

    void cut_inner_links(Duration length) {
        for (const NodeId from : bed_.joined) {
            for (const NodeId to : bed_.joined) {
                if (!is_outside(from) && !is_outside(to) &&
                    bed_.layout.regions.at(from) != bed_.layout.regions.at(to)) {
                    bed_.planet.fabric().cut(from, to);
                    bed_.after(length, [this, from, to] { bed_.planet.fabric().mend(from, to); });
                }
            }
        }
    }

    base::Rng rng_ = bed_.rng.fork("residents");
    const Duration pins_at_ = (run_.length / 10) + up_to(rng_, run_.length / 5);
    Customs customs_;
    bool is_pinned_ = false;
    std::uint64_t revision_seen_ = 0;
    std::uint64_t& found_ = bed_.counter("markers found outside before the pin");
};

}  // namespace

std::unique_ptr<Workload> make_residents(Testbed& bed) {
    return std::make_unique<Residents>(bed);
}

}  // namespace distkv::workloads
