// What the directory knows about the cluster's secrets (docs/decisions/0078-secrets.md). Every node
// stores the directory, so it holds no private key of TLS. It says whom to trust, which nodes may
// sign, and how far a replacement has come. node/secrets/keeper.h acts on it.
//
// All of it is in shared settings, as JSON, and is written only from feature level 2 on. A node
// keeps those settings beside the users, so it has them before it can reach the others.
#pragma once

#include "admin/api/secrets.h"
#include "admin/tls_facts.h"
#include "directory/state.h"
#include "service/service.h"

namespace distkv::admin {

struct Authority {
    std::string key;  // A digest of its public key.
    std::string certificate;
    // The same authority, signed by its predecessors. Nodes present this chain after their own
    // certificate, so that a client that trusts only a predecessor can still verify them.
    std::string chain;
    bool is_vouched_for = false;  // Every client of its predecessor accepts that chain.

    Fields fields() {
        return {{"key", key},
                {"certificate", certificate},
                {"chain", chain},
                {"is_vouched_for", is_vouched_for}};
    }
};

struct Trust {
    std::uint64_t generation = 0;  // How many replacements have begun.
    SecretsStep step = SecretsStep::kDone;
    // The first one signs. There are more only during a replacement, and none if the nodes speak no
    // TLS, or if their operator brings all certificates.
    std::vector<Authority> authorities;
    std::vector<NodeId> signers;  // The first makes the next authority.
    // No operator has named the signers, so every node has had the key.
    bool are_signers_inherited = false;
    bool are_clients_ready = false;  // Said by the operator, for this replacement.
    std::string secret;              // Empty while the first one is in use.
    std::uint64_t secret_generation = 0;
    // The value of count_removals() when the present replacement began, and when the last completed
    // one began. Nodes that were removed later may know the secrets.
    std::uint64_t removals_at_begin = 0;
    std::uint64_t removals_covered = 0;

    // Grows with each step that asks something of the nodes.
    [[nodiscard]] std::uint64_t progress() const;
    [[nodiscard]] std::string all_authorities() const;  // As in ca.pem.

    Fields fields() {
        return {{"generation", generation},
                {"step", step},
                {"authorities", authorities},
                {"signers", signers},
                {"are_signers_inherited", are_signers_inherited},
                {"are_clients_ready", are_clients_ready},
                {"secret", secret},
                {"secret_generation", secret_generation},
                {"removals_at_begin", removals_at_begin},
                {"removals_covered", removals_covered}};
    }
};

// What a node reports of its own secrets. The report of a removed node is kept while its disk has a
// key or a password that still gives access.
struct SecretsReport {
    std::uint64_t progress = 0;  // It has done all that Trust asked for at this progress.
    std::string key;             // Of its certificate.
    // The key that it is about to install. It is announced first, because the node may go down
    // before it can report again.
    std::string next_key;
    std::uint64_t expires = 0;  // When its certificate expires, as an Hlc's word.
    std::string signs_for;      // The authority whose private key it holds.
    bool brings_certificate = false;
    bool admits_users = false;  // By certificates of the cluster's authority.
    std::string password;       // The id of a password of `default` that is in one of its files.
    std::string trouble;        // Why it cannot take the present step.

    bool operator==(const SecretsReport&) const = default;
    Fields fields() {
        return {{"progress", progress},
                {"key", key},
                {"next_key", next_key},
                {"expires", expires},
                {"signs_for", signs_for},
                {"brings_certificate", brings_certificate},
                {"admits_users", admits_users},
                {"password", password},
                {"trouble", trouble}};
    }
};

// A setting that the directory's leader removes after some moment (access::kExpiringPrefix).
struct Expiring {
    Hlc until;
    std::string text;

    static Expiring in(std::string_view setting);
    [[nodiscard]] std::string setting() const;
};
// Returns the expiring settings of one kind, by their ids.
std::map<std::string, Expiring> all_expiring(const model::SharedSettings& settings,
                                             std::string_view kind);
std::string expiring_name(std::string_view kind, std::string_view id);

// Returns a change that fails if the setting is no longer as `settings` have it.
model::SettingChange change_from(const model::SharedSettings& settings, std::string name,
                                 std::optional<std::string> text);

// All of the above, as of one version of the settings.
struct SecretsState {
    explicit SecretsState(const model::SharedSettings& all);

    Trust trust;
    std::map<NodeId, SecretsReport> reports;
    std::map<std::string, Expiring> revoked;  // By key.

    // Returns the change that stores `trust` as it is now, unless another has changed it meanwhile.
    [[nodiscard]] model::SettingChange store_trust() const;
    static model::SettingChange store_report(NodeId node, const SecretsReport& report);

    // Returns the members that report that they can sign for the first authority.
    [[nodiscard]] std::vector<NodeId> holders(const directory::State& state) const;
    // Returns a member whose certificate has this key; kNoNode if there is none.
    [[nodiscard]] NodeId member_with(const directory::State& state, std::string_view key) const;
    // Says what clients need before the replacement may go on; empty if it may.
    [[nodiscard]] std::string what_clients_need() const;
    // Whether that is the id of a password that the default user still has.
    [[nodiscard]] bool is_password(const std::string& id) const { return passwords_.contains(id); }
    // Returns a sentence for each kind of access that a removed node still has, and for other tasks
    // that wait for an operator.
    [[nodiscard]] std::vector<std::string> warnings(const directory::State& state) const;

private:
    std::string stored_trust_;
    std::set<std::string> passwords_;
};

// Returns SecretsState::warnings(), or nothing if the cluster has neither TLS nor a password, or is
// below feature level 2 and so cannot replace its secrets.
std::vector<std::string> secrets_warnings(const directory::State& state, service::Service& service,
                                          const TlsFacts& tls);

std::string id_of_password(std::string_view hash);
bool is_member(const directory::State& state, NodeId node);
std::uint64_t count_removals(const directory::State& state);

}  // namespace distkv::admin
