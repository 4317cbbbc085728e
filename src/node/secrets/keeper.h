// Keeps a node's secrets as the directory wants them (admin/secrets/trust.h), and reports that.
// On the directory's leader it also takes a replacement from step to step, and revokes the
// certificates of removed nodes.
//
// A node never replays the steps of a replacement. It compares what it has with what the present
// step requires. So a node that was away catches up in one go, and a crash at any point does no
// harm. Such a node can still connect to the others: they know its old key, and the old authority,
// which it trusts, has signed the new one.
#pragma once

#include "admin/secrets/trust.h"
#include "control/directory_client.h"
#include "control/probes/probes.h"
#include "node/joining/admission.h"
#include "node/secrets/keyring.h"
#include "service/service.h"
#include "world/off_reactor.h"

namespace distkv::node {

// The limit on revoked keys. Only removals of nodes and replacements may exceed it.
inline constexpr std::size_t kRevokedMax = 1000;

class SecretsKeeper {
public:
    struct Parts {
        World& world;
        control::DirectoryClient& directory;
        control::Probes& probes;
        peer::Calls& calls;
        service::Service& service;
    };
    SecretsKeeper(const Parts& parts, Admission admission);

    // Only on the first reactor.
    Task<void> run();

    [[nodiscard]] const Parts& parts() const { return parts_; }
    [[nodiscard]] const Admission& admission() const { return admission_; }
    [[nodiscard]] const std::string& secret() const { return admission_.secrets.secret; }
    // Returns the shared settings that hold users and secrets, as this node knows them. The
    // reference is valid only until the caller next waits.
    [[nodiscard]] const model::SharedSettings& settings() const;
    // Whether the cluster's feature level allows the records of trust.h.
    [[nodiscard]] bool may_record() const;
    // Whether the node has been silent for so long that a replacement does not wait for it.
    [[nodiscard]] bool is_away(NodeId node) const;
    // A node whose disk is full or hangs cannot store new secrets, so a replacement treats it like
    // one that is away.
    [[nodiscard]] bool has_bad_disk(NodeId node) const;
    [[nodiscard]] std::string draw_secret() const;

    // Returns empty facts if the node has no TLS.
    Task<Result<Keyring::Facts>> facts();
    // Asks the signers for a certificate with its chain. Without a request, it asks for the key
    // of the authority instead.
    Task<Result<std::string>> ask_signers(std::optional<CertificateRequest> request);

    // Submits what `decide` returns for the present settings, and decides again if they have
    // changed meanwhile. With no changes it does nothing.
    using Changes = std::vector<model::SettingChange>;
    Task<Result<void>> change(std::function<Result<Changes>()> decide, time::Budget budget);

private:
    struct Question;

    Task<Result<void>> look();
    void apply_exceptions(const admin::SecretsState& state);
    Task<Result<void>> follow(admin::SecretsState& state);
    Task<Result<void>> follow_authority(admin::SecretsState& state);
    Task<Result<void>> follow_signers(admin::SecretsState& state, Keyring::Facts facts);
    Task<Result<void>> report(const admin::SecretsState& state, Result<void> followed);
    Task<std::string> id_of(std::string password);
    [[nodiscard]] Changes tidy(const admin::SecretsState& state) const;
    [[nodiscard]] Changes advance(admin::SecretsState& state) const;
    Task<Result<void>> submit(Changes changes);

    Task<Result<Bytes>> serve(NodeId from, Bytes bytes);

    // Calls `work` with the keyring, on a thread that may block.
    template <class Work>
    auto with_keyring(Work work) {
        return world::off_reactor(
            parts_.world,
            [keyring = admission_.keyring, work = std::move(work)] { return work(*keyring); });
    }

    Parts parts_;
    Admission admission_;
    bool is_replacing_ = false;
    bool has_saved_secret_ = true;
    // Caches the last input and result of id_of(), because hashing a password is slow.
    std::pair<std::vector<std::string>, std::string> password_id_;
};

// The routes of admin/api/secrets.h, but for those of join tokens. The keeper must outlive them.
std::vector<http::HttpRoute> secrets_routes(SecretsKeeper& keeper);

}  // namespace distkv::node
