// Operators take one command after the other from a user, two of them at each moment. The user
// keeps trying all those commands at every node. The checks are:
//
// - No node denies a command whose revocation was refused or never sent.
// - A node that has denied a command never allows it again. A restart excuses that only if the node
//   could not yet have stored the revocation.
// - If all has healed, every node denies each command whose revocation was acknowledged.

#include "access/users.h"
#include "workloads/support/application.h"

namespace distkv::workloads {

namespace {

// A node answers these by itself, also when it is cut off.
constexpr std::array<std::string_view, 8> kRevocable{
    "time",          "client|id",   "client|getname", "acl|whoami",
    "command|count", "slowlog|len", "pubsub|numpat",  "client|getredir"};
constexpr Duration kTenantPause = 3s;
constexpr Duration kUsersStoredWithin = 12s;  // A write that fails is repeated after 5 s.

class Revocations final : public Application {
public:
    explicit Revocations(Testbed& bed) : Application(bed) {
        bed.on.event.emplace_back([this](node::Running& running) { watch_disk(running); });
        bed.on.stop.emplace_back([this](const node::Running& running) {
            std::erase_if(denied_[running.world.node()], [this](const auto& each) {
                return bed_.now() < each.second + kUsersStoredWithin;
            });
            ++stops_[running.world.node()];
        });
        bed.on.disk_restored.emplace_back([this](NodeId node) { denied_.erase(node); });
    }

    void configure(NodeId /*node*/, node::AssemblyOptions& options) override {
        options.keeps_users = true;
        if (options.enrolment.founds) {
            options.enrolment.founds->settings.push_back(
                {std::string(access::kUserSetting) + "tenant",
                 access::to_setting(access::open_user())});
        }
    }

    void start_on_client(world::Scope& tasks, World& world) override {
        const std::size_t turn = world.node().value % 2;
        tasks.spawn("operator", revoke(world, turn));
        for (std::uint64_t node = 1 + turn; node <= bed_.layout.servers; node += 2) {
            tasks.spawn("tenant", keep_trying(world, NodeId{node}));
        }
    }

private:
    // The time for storing begins again for as long as the disk is in trouble.
    void watch_disk(const node::Running& running) {
        const control::Conditions own = running.probes.conditions_of(running.world.node());
        if (own.has(control::Condition::kDiskLow) || own.has(control::Condition::kDiskHangs)) {
            for (auto& [command, since] : denied_[running.world.node()]) {
                since = bed_.now() < since + kUsersStoredWithin ? bed_.now() : since;
            }
        }
    }

    Task<void> revoke(World& world, std::size_t first) {
        for (std::size_t command = first; command < kRevocable.size(); command += 2) {
            RespClient client(world);
            const Duration due = bed_.quiet_from() * (command / 2 + 1) / 5;
            if (bed_.now() > due) {
                continue;  // This machine has restarted.
            }
            co_await world.sleep_for(bed_.time_until(due));
            if (!co_await connect(client, world.rng().next())) {
                continue;
            }
            outcomes_.at(command) = Outcome::kUnknown;
            const Words words{"ACL", "SETUSER", "tenant", fmt::format("-{}", kRevocable[command])};
            outcomes_.at(command) = outcome_of((co_await ask(client, {words})).front());
        }
    }

    Task<void> keep_trying(World& world, NodeId node) {
        std::vector<Words> requests;
        for (const std::string_view command : kRevocable) {
            requests.push_back(split(command, '|'));
        }
        RespClient client(world);
        for (;; co_await pause(world, kTenantPause)) {
            if (!client.is_connected()) {
                co_await log_in(client, node);
                continue;
            }
            const std::uint64_t stops = stops_[node];
            const bool is_late = is_settled();
            const Replies replies = co_await ask(client, requests);
            for (std::size_t command = 0; command < replies.size() && stops == stops_[node];
                 ++command) {
                judge(node, command, replies[command], is_late);
            }
        }
    }

    Task<void> log_in(RespClient& client, NodeId node) {
        if (!co_await client.connect(bed_.layout.endpoints.at(node.value - 1), 1s) ||
            !co_await client.ask({"AUTH", "tenant", "any"}, kTimeout)) {
            client.hang_up();
        }
    }

    void judge(NodeId node, std::size_t command, const Result<wire::RespValue>& reply,
               bool is_late) {
        const auto said = [&](std::string_view what) {
            return fmt::format("node {}: {} {}", node, kRevocable.at(command), what);
        };
        if (!reply && reply.error().detail.starts_with("NOPERM")) {
            denied_[node].try_emplace(command, bed_.now());
            if (outcomes_.at(command) == Outcome::kRefused) {
                bed_.violate(said("is denied, but no revocation took effect"));
            }
        } else if (reply && denied_[node].contains(command)) {
            bed_.violate(said("was revoked, and is allowed again"));
        }
        if (is_late && outcomes_.at(command) == Outcome::kAnswered && !bed_.dead().contains(node)) {
            count("revocations checked");
            if (reply && bed_.is_all_healed() && is_member(node)) {
                bed_.violate(said("was revoked, and is still allowed at the end"));
            }
        }
    }

    // A node that was removed hears of no change.
    [[nodiscard]] bool is_member(NodeId node) const {
        const directory::Member* const member = bed_.newest_directory()->find(node);
        return member != nullptr && !member->is_removed();
    }

    std::vector<Outcome> outcomes_ = std::vector(kRevocable.size(), Outcome::kRefused);
    std::map<NodeId, std::map<std::size_t, Duration>> denied_;  // Each command, since when.
    std::map<NodeId, std::uint64_t> stops_;
};

}  // namespace

std::unique_ptr<Workload> make_revocations(Testbed& bed) {
    return std::make_unique<Revocations>(bed);
}

}  // namespace distkv::workloads
