// The default keyspace is audited. One client takes anchors under load and faults, and verifies
// earlier ones, as `distkv audit` does. The run changes no journal, so `verify` must accuse no
// node. It may report a loss only if a failover has had one.
#include "audit/notary.h"
#include "audit/verify.h"
#include "workloads/support/replayed.h"
#include "workloads/support/transactions.h"

namespace distkv::workloads {

namespace {

class Anchors final : public Transacting {
public:
    using Transacting::Transacting;

    void configure(NodeId /*node*/, node::AssemblyOptions& options) override {
        options.keeps_users = true;  // Only such a node signs.
    }

    void start_on_server(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("begin_audit", begin_audit(running));
    }

    void start_on_client(world::Scope& tasks, World& world) override {
        if (auditor_ == NodeId{} || auditor_ == world.node()) {
            auditor_ = world.node();
            tasks.spawn("anchors", anchor_and_verify(world));
        }
    }

private:
    // A node has the same key after it has lost its disk, as if its operator had kept a copy.
    Task<void> begin_audit(node::Running& running) {
        World& world = running.world;
        while (!co_await world.disk().replace(audit::kKeyFile, to_string(world.node()))) {
            co_await world.sleep_for(1s);
        }
        for (;; co_await world.sleep_for(500ms)) {
            const directory::Keyspace* const keyspace =
                running.directory.state().find(kDefaultKeyspace);
            if (keyspace != nullptr && !keyspace->is_audited && have_all_a_journal(bed_) &&
                running.directory.leads_in_term() != 0) {
                const auto on = directory::set_policy(kDefaultKeyspace, *keyspace,
                                                      &directory::Policy::is_audited, true);
                co_await submit(running, on, 3s);
            }
        }
    }

    audit::Client client_of_any_node(World& world) const {
        const auto send = [&world,
                           node = 1 + world.rng().below(run_.nodes)](admin::HttpQuestion question) {
            question.endpoint = http_endpoint_of({node});
            return admin::http_call(world, std::move(question),
                                    time::Budget::starting(world.mono_now(), kTimeout));
        };
        return {world, send, "default"};
    }

    Task<void> anchor_and_verify(World& world) {
        const auto gap = [this] { return anchors_.empty() ? 5s : 20s; };
        for (; !bed_.is_quiet(); co_await pause(world, gap())) {
            const audit::Client client = client_of_any_node(world);
            if (auto anchor = co_await audit::take_anchor(client)) {
                anchors_.push_back(*std::move(anchor));
                count("anchors taken");
            }
            if (anchors_.size() > 1 && world.rng().below(2) == 0) {
                co_await verify(client, anchors_[world.rng().below(anchors_.size())]);
            }
        }
    }

    Task<void> verify(const audit::Client& client, audit::Anchor anchor) {
        const auto verified = co_await audit::verify(client, anchor, {});
        for (const audit::Finding& finding : verified.value_or(audit::Verified()).findings) {
            if (finding.kind > audit::Verdict::kUnread) {
                violate("the audit accuses an honest cluster: " + finding.text);
            }
            has_found_a_loss_ = has_found_a_loss_ || finding.kind == audit::Verdict::kLost;
        }
        count("journals verified", verified ? verified->copies : 0);
    }

    void check_at_end(bool /*all_healed*/) override {
        count("audits that found a loss", has_found_a_loss_ ? 1 : 0);
        if (has_found_a_loss_ && !bed_.has_lost_writes()) {
            violate("the audit reports a loss that no failover has had");
        }
    }

    [[nodiscard]] bool is_excused() const override { return false; }

    NodeId auditor_;
    std::vector<audit::Anchor> anchors_;
    bool has_found_a_loss_ = false;
};

}  // namespace

std::unique_ptr<Workload> make_anchors(Testbed& bed) {
    return std::make_unique<Anchors>(bed);
}

}  // namespace distkv::workloads
