// The cluster's secrets: replacing them, naming the nodes that sign, and revoking certificates and
// join tokens. docs/operate/secrets.md has the operator's view.
#pragma once

#include "admin/api/operation.h"

namespace distkv::admin {

// The steps of a replacement, in their order. Each ends when all nodes that are up have taken it.
// The new secret and the new key for tokens are drawn only when the old authority is no longer
// trusted, because until then a thief of its key could listen as a node.
enum class SecretsStep : std::uint8_t {
    kMaking,       // The first signer makes a new authority.
    kTrusting,     // All nodes trust it beside the old one.
    kCertifying,   // Each node gets a certificate of it, for a new key.
    kDistrusting,  // All nodes drop the old authority.
    kDrawing,      // They take a new secret, accept a new key for tokens, and draw audit keys.
    kSwitching,    // They sign with that key, and refuse login tokens of the old one.
    kDone,
};
inline Choices choices_of(SecretsStep /*any*/) {
    static constexpr std::string_view kNames[] = {
        "making", "trusting", "certifying", "distrusting", "drawing", "switching", "done"};
    return kNames;
}

struct NodeSecrets {
    NodeId node;
    bool up = false;
    bool current = false;
    bool signs = false;
    bool brings_certificate = false;
    std::optional<std::string> certificate_expires;
    std::string trouble;
    Fields fields() {
        return {{"node", node},
                {"up", up},
                {"current", current, "It has taken the present step, or the last one."},
                {"signs", signs, "It holds the key of the authority."},
                {"brings_certificate", brings_certificate, "Its operator renews its certificate."},
                {"certificate_expires", certificate_expires},
                {"trouble", trouble, "Why it cannot take the present step."}};
    }
};

struct RevokedCertificate {
    std::string name;
    std::string key;
    std::string expires;
    Fields fields() {
        return {{"name", name},
                {"key", key, "The SHA-256 of its public key. No certificate with it is accepted."},
                {"expires", expires}};
    }
};

struct SecretsStatus {
    std::uint64_t replacements = 0;
    SecretsStep step = SecretsStep::kDone;
    std::string clients_need;
    std::string authority;
    bool vouched_for = false;
    std::vector<NodeId> signers;
    std::vector<NodeSecrets> nodes;
    std::vector<RevokedCertificate> revoked;
    std::vector<std::string> warnings;
    Fields fields() {
        return {{"replacements", replacements, "How many have begun."},
                {"step", step},
                {"clients_need", clients_need, "If not empty, the replacement waits for this."},
                {"authority", authority, "What clients should trust, as PEM."},
                {"vouched_for", vouched_for, "The former authority has signed the present one."},
                {"signers", signers, "The nodes that shall hold the key of the authority."},
                {"nodes", nodes},
                {"revoked", revoked},
                {"warnings", warnings}};
    }
};
inline constexpr Operation<NoFields, SecretsStatus> kSecretsStatus{
    {"getSecrets", "GET", "/v1/secrets", Permission::kMonitor,
     "Shows who signs certificates, which are revoked, and how far a replacement has come."}};

struct ReplaceSecrets {
    std::vector<NodeId> signers = {};
    bool clients_ready = false;
    Fields fields() {
        return {maybe({"signers", signers, "For the new authority. Default: the present ones."}),
                maybe({"clients_ready", clients_ready, "Do not wait for clients_need."})};
    }
};
inline constexpr Operation<ReplaceSecrets, SecretsStatus> kReplaceSecrets{
    {"replaceSecrets", "POST", "/v1/secrets/replacement", Permission::kClusterAdmin,
     "Begins to replace all secrets of the cluster, or goes on with that.",
     R"({"clients_ready":false})"}};

struct SetSigners {
    std::vector<NodeId> signers;
    Fields fields() { return {{"signers", signers}}; }
};
inline constexpr Operation<SetSigners, SecretsStatus> kSetSigners{
    {"setSigners", "PUT", "/v1/secrets/signers", Permission::kClusterAdmin,
     "Names the nodes that hold the key of the authority.", R"({"signers":[1,2]})"}};

struct RevokeCertificate {
    std::string certificate;
    Fields fields() { return {{"certificate", certificate, "As PEM, without its key."}}; }
};
inline constexpr Operation<RevokeCertificate, RevokedCertificate> kRevokeCertificate{
    {"revokeCertificate", "POST", "/v1/secrets/revocations", Permission::kClusterAdmin,
     "Revokes a certificate, and ends the connections that have shown it.",
     R"({"certificate":"-----BEGIN CERTIFICATE-----\n..."})"}};

struct JoinTokenInfo {
    std::string id;
    std::string made_by;
    std::string expires;
    std::uint64_t uses = 0;
    std::uint64_t used = 0;
    bool revoked = false;
    Fields fields() {
        return {{"id", id},
                {"made_by", made_by, "A user; empty for a token of `distkv init`."},
                {"expires", expires},
                {"uses", uses, "How many nodes it admits."},
                {"used", used},
                {"revoked", revoked}};
    }
};
struct JoinTokenList {
    std::vector<JoinTokenInfo> tokens;
    Fields fields() { return {{"tokens", tokens}}; }
};
inline constexpr Operation<NoFields, JoinTokenList> kListJoinTokens{
    {"listJoinTokens", "GET", "/v1/cluster/tokens", Permission::kClusterAdmin,
     "Lists the join tokens that have not expired, without their secret part."}};

struct RevokeJoinToken {
    std::string id;
    bool unlisted = false;
    Fields fields() {
        return {{"id", id, "As the list has it."},
                in_query({"unlisted", unlisted, "It is from `distkv init`, and was never used."},
                         "true")};
    }
};
inline constexpr Operation<RevokeJoinToken, Changed> kRevokeJoinToken{
    {"revokeJoinToken", "DELETE", "/v1/cluster/tokens/{id}", Permission::kClusterAdmin,
     "Revokes a join token. The nodes that it has admitted stay."}};

}  // namespace distkv::admin
