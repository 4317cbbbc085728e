// An operator replaces the cluster's secrets again and again, while all else goes on. The simulator
// has no TLS, so each node gets a model of its keyring, in which a certificate is its key and the
// names of the authorities that vouch for it.
//
// No node may ever be unable to accept a member that it knows of, whether that is up or away. In
// the end the last replacement must be done, and only its signers may hold the authority's key.
#include "admin/api/secrets.h"

#include "access/tokens.h"
#include "node/secrets/keyring.h"
#include "workloads/workload.h"

namespace distkv::workloads {

using admin::Authority;

namespace {

constexpr const char* kFirstAuthority = "<0>";
// A replacement that begins before this time from the end can finish.
constexpr Duration kLastReplacementBefore = 45s;

// The name of an authority is its key, its private key and its certificate. The text of a node's
// certificate is "KEY <issuer><its predecessor>...".
struct ModelKeyring final : node::Keyring {
    ModelKeyring(NodeId node, std::function<void()> on_change)
        : id(node), changed(std::move(on_change)) {}

    [[nodiscard]] Result<Certificate> describe(const std::string& text) const override {
        return Certificate{.key = text.substr(0, text.find(' ')), .expires = time::kHlcMax};
    }
    Result<Facts> facts() override {
        return Facts{.own = *describe(key),
                     .authorities = trusted,
                     .issuer = issuer(),
                     .signs_for = trusted.contains(held) ? held : "",
                     .renew_at = time::kHlcMax};
    }
    [[nodiscard]] std::uint64_t reloads() const override { return 0; }
    bool take_revocation() override { return false; }
    void set_exceptions(std::set<std::string> refused, std::set<std::string> accepted,
                        std::set<std::string> heard_of) override {
        authorities = std::move(heard_of);
        revoked = std::move(refused);
        members = std::move(accepted);
        known = read_known();
        changed();
    }

    // A simulated node does not join by HTTP, so its first call stands for that.
    Result<void> trust(const std::vector<Authority>& all) override {
        issuers = issuers.empty() ? all[0].key + all[0].chain : issuers;
        trusted = issuer();
        for (const Authority& each : all) {
            trusted += each.key;
        }
        held = next == all[0].key ? std::exchange(next, "") : held;
        changed();
        return {};
    }
    Result<node::CertificateRequest> request(bool with_new_key) override {
        return node::CertificateRequest{id, with_new_key ? fmt::format("{}/{}", id, ++drawn) : key};
    }
    Result<void> install(const std::string& certificate) override {
        key = describe(certificate)->key;
        issuers = certificate.substr(key.size() + 1);
        changed();
        return {};
    }

    Result<Authority> make_authority(const std::vector<Authority>& former) override {
        next = next.empty() ? fmt::format("<{}/{}>", id, ++drawn) : next;
        const auto old = std::ranges::find(former, held, &Authority::key);
        has_left_a_gap = has_left_a_gap || old != former.begin();
        return Authority{next, next, old == former.end() ? "" : old->key + old->chain, true};
    }
    Result<std::string> authority_key(const Authority& authority) override {
        return held == authority.key ? Result<std::string>(held) : fail(Errc::kRetry, "not here");
    }
    Result<std::string> sign(const Authority& authority,
                             const node::CertificateRequest& request) override {
        return request.public_key + " " + TRY(authority_key(authority)) + authority.chain;
    }
    Result<void> hold(const std::string& its_key) override {
        held = its_key;
        next.clear();
        return {};
    }

    [[nodiscard]] std::string issuer() const { return issuers.substr(0, issuers.find('>') + 1); }
    [[nodiscard]] bool accepts(const ModelKeyring& other) const {
        const auto is_trusted = [this](auto name) {
            const std::string authority = std::string(std::string_view(name)) + ">";
            return !name.empty() &&
                   (trusted.contains(authority) || authorities.contains(authority)) &&
                   !revoked.contains(authority);
        };
        return !revoked.contains(other.key) &&
               (members.contains(other.key) ||
                std::ranges::any_of(std::views::split(other.issuers, '>'), is_trusted));
    }

    NodeId id;
    std::function<void()> changed;
    std::function<std::set<NodeId>()> read_known;
    std::string key = fmt::format("{}/0", id);
    std::string issuers;
    std::string trusted;
    std::string held;
    std::string next;
    std::uint64_t drawn = 0;
    std::set<std::string> revoked;
    std::set<std::string> members;
    std::set<std::string> authorities;
    std::set<NodeId> known;  // Those that had reported a key when `members` was set.
    // It has made an authority for which the one before does not vouch, because its key was lost.
    bool has_left_a_gap = false;
};

class Secrets final : public Workload {
public:
    using Workload::Workload;

    void configure(NodeId node, node::AssemblyOptions& options) override {
        const auto [at, is_new] = keyrings_.try_emplace(node, node, [this] { check_pairs(); });
        ModelKeyring& ring = at->second;
        if (is_new && options.enrolment.founds) {
            ring.issuers = ring.trusted = ring.held = kFirstAuthority;
        }
        if (options.enrolment.founds) {  // Other runs sign their tokens with an empty key.
            options.enrolment.founds->settings.push_back({Bytes(access::kKeySetting), "first"});
        }
        ring.read_known = [this, node] { return known_to(node); };
        options.admission.keyring = &ring;
        options.keeps_users = true;
    }

    void start_on_client(world::Scope& tasks, World& world) override {
        if (operator_ == NodeId{} || operator_ == world.node()) {
            operator_ = world.node();
            tasks.spawn("replace_secrets", operate(world));
        }
    }

    void check_settled(const node::Running& leader) override {
        const directory::State& directory = leader.directory.state();
        const admin::SecretsState state(directory.contents().settings);
        const admin::Trust& trust = state.trust;
        bed_.counter("secrets replaced") = trust.secret_generation;
        // Only an operator can go on after the loss of a node that holds a key.
        const auto is_gone = [&](NodeId node) {
            return bed_.dead().contains(node) || !admin::is_member(directory, node);
        };
        const auto held_a_key = [&](const auto& each) {
            return is_gone(each.first) && !each.second.held.empty();
        };
        if (trust.generation == 0 || bed_.facts.disk_was_restored || !bed_.is_all_healed() ||
            std::ranges::any_of(trust.signers, is_gone) ||
            std::ranges::any_of(keyrings_, held_a_key)) {
            return;
        }
        if (trust.step != admin::SecretsStep::kDone) {
            bed_.miss("the replacement of secrets stays at step " +
                      admin::to_json(trust.step).line());
            return;
        }
        for (const auto& [node, ring] : keyrings_) {
            const std::string& authority = trust.authorities[0].key;
            const std::string wanted = std::ranges::contains(trust.signers, node) ? authority : "";
            if (bed_.up.contains(node) && !is_gone(node) && !ring.issuers.empty() &&
                (ring.issuer() != authority || ring.held != wanted)) {
                bed_.miss(
                    fmt::format("node {} has a certificate of {}, and the key of '{}', but "
                                "the authority is {}",
                                node, ring.issuer(), ring.held, authority));
            }
        }
    }

private:
    Task<void> operate(World& world) {
        const auto any_node = [&] {
            return NodeId{1 + world.rng().below(bed_.layout.first_servers)};
        };
        for (;;) {
            co_await world.sleep_for(up_to(world.rng(), 12s));
            if (bed_.now() > run_.length - kLastReplacementBefore) {
                co_return;
            }
            admin::ReplaceSecrets request{.clients_ready = true};
            if (world.rng().below(3) == 0) {
                request.signers = {std::from_range, std::set{any_node(), any_node()}};
            }
            const admin::HttpQuestion question =
                admin::question_for(admin::kReplaceSecrets, request, http_endpoint_of(any_node()));
            static_cast<void>(co_await admin::http_call(
                world, question, time::Budget::starting(world.mono_now(), 5s)));
        }
    }

    [[nodiscard]] std::set<NodeId> known_to(NodeId node) const {
        std::set<NodeId> known;
        if (const auto running = bed_.up.find(node); running != bed_.up.end()) {
            const admin::SecretsState state(running->second->service.users().known().settings);
            for (const auto& [other, report] : state.reports) {
                known.insert(report.key.empty() ? node : other);
            }
        }
        return known;
    }

    // An old disk takes back what a node knows, but the model of its keyring stays.
    void check_pairs() {
        const directory::State* const directory = bed_.newest_directory();
        if (directory == nullptr || bed_.facts.disk_was_restored ||
            std::ranges::any_of(std::views::values(keyrings_), &ModelKeyring::has_left_a_gap)) {
            return;
        }
        for (const auto& [node, ring] : keyrings_) {
            for (const NodeId other : ring.known) {
                const ModelKeyring& its = keyrings_.at(other);
                if (!ring.issuers.empty() && !its.issuers.empty() && other != node &&
                    admin::is_member(*directory, other) && !ring.accepts(its)) {
                    bed_.violate(fmt::format("node {} trusts {}, and so locks out node {} with {}",
                                             node, ring.trusted, other, its.issuers));
                }
            }
        }
    }

    NodeId operator_;
    std::map<NodeId, ModelKeyring> keyrings_;
};

}  // namespace

std::unique_ptr<Workload> make_secrets(Testbed& bed) {
    return std::make_unique<Secrets>(bed);
}

}  // namespace distkv::workloads
