// Answers the operations of admin/api/secrets.h. They only change the directory's records; the
// keepers of all nodes do the rest, so nothing depends on the caller or on this node afterwards.
#include "admin/routes/routes.h"

#include "access/tokens.h"
#include "node/secrets/keeper.h"

namespace distkv::node {

using admin::SecretsState;
using admin::SecretsStatus;

namespace {

// Each replacement that is begun anew adds an authority that all nodes must trust.
constexpr std::size_t kAuthoritiesMax = 8;

std::string date_of(Hlc stamp) {
    return time::to_string(stamp.physical()).substr(0, std::size("2027-01-09") - 1);
}

SecretsStatus status_of(const SecretsKeeper& keeper) {
    const directory::State& directory = keeper.parts().directory.state();
    SecretsState state(keeper.settings());
    const admin::Trust& trust = state.trust;
    const std::vector<NodeId> holders = state.holders(directory);
    SecretsStatus status{
        .replacements = trust.generation,
        .step = trust.step,
        .authority = trust.all_authorities(),
        .vouched_for = !trust.authorities.empty() && !trust.authorities[0].chain.empty(),
        .signers = trust.signers,
        .warnings = state.warnings(directory)};
    for (const NodeId node : std::views::keys(directory.contents().members)) {
        if (admin::is_member(directory, node)) {
            const admin::SecretsReport& its = state.reports[node];
            const bool is_current = its.progress == trust.progress();
            const bool is_stuck = !is_current && keeper.has_bad_disk(node);
            status.nodes.push_back(
                {node, !keeper.is_away(node) && !is_stuck, is_current,
                 std::ranges::contains(holders, node), its.brings_certificate,
                 its.key.empty() ? std::nullopt : std::optional(date_of({its.expires})),
                 is_stuck ? "its disk is full or hangs" : its.trouble});
        }
    }
    // Users are asked to get new certificates only once all nodes trust the new authority, since
    // the certificates would not work before.
    if (std::ranges::all_of(status.nodes, [](const auto& one) { return one.current || !one.up; })) {
        status.clients_need = state.what_clients_need();
    }
    for (const auto& [key, revoked] : state.revoked) {
        status.revoked.push_back({revoked.text, key, date_of(revoked.until)});
    }
    return status;
}

Task<Result<SecretsStatus>> show_secrets(SecretsKeeper& keeper, admin::NoFields /*request*/,
                                         admin::Call& /*call*/) {
    if (!keeper.parts().directory.state().exists() || !keeper.parts().service.users().is_known()) {
        co_return fail(Errc::kRetry, "this node does not know its cluster yet");
    }
    co_return status_of(keeper);
}

// Runs `decide` on the present records, for a caller who still has its rights, and stores them.
Task<Result<SecretsStatus>> change_trust(SecretsKeeper& keeper, admin::Call& call,
                                         std::function<Result<void>(SecretsState&)> decide) {
    const time::Budget budget = CO_TRY(
        co_await admin::confirm_caller(keeper.parts().directory, keeper.parts().service, call));
    const auto changes = [&]() -> Result<SecretsKeeper::Changes> {
        SecretsState state(keeper.settings());
        TRY(decide(state));
        return SecretsKeeper::Changes{state.store_trust()};
    };
    CO_TRY(co_await keeper.change(changes, budget));
    co_return status_of(keeper);
}

Result<void> check_signers(const SecretsKeeper& keeper, SecretsState& state,
                           const std::vector<NodeId>& signers) {
    if (state.trust.authorities.empty()) {
        return fail(Errc::kInvalid,
                    "this cluster has no authority of its own: its nodes speak no TLS, or bring "
                    "their certificates");
    }
    if (signers.empty() || signers.size() > directory::kNodesMax) {
        return fail(Errc::kInvalid,
                    "name the nodes that shall hold the key of the authority, as in --signers 1 2");
    }
    for (const NodeId node : signers) {
        if (!admin::is_member(keeper.parts().directory.state(), node) ||
            state.reports[node].brings_certificate || std::ranges::count(signers, node) > 1) {
            return fail(Errc::kInvalid,
                        "node {} cannot sign: it is no member, brings its own "
                        "certificate, or is named twice",
                        node);
        }
    }
    return {};
}

// Chooses the signers of a new authority, with the one that makes it first.
Result<void> choose_signers(const SecretsKeeper& keeper, SecretsState& state,
                            std::vector<NodeId> signers) {
    const directory::State& directory = keeper.parts().directory.state();
    admin::Trust& trust = state.trust;
    if (signers.empty() && !trust.are_signers_inherited) {
        signers = trust.signers;
        std::erase_if(signers, [&](NodeId node) { return !admin::is_member(directory, node); });
    }
    TRY(check_signers(keeper, state, signers));
    std::ranges::stable_partition(signers, [&](NodeId node) { return !keeper.is_away(node); });
    if (keeper.is_away(signers.front()) || trust.authorities.size() >= kAuthoritiesMax) {
        return fail(Errc::kInvalid, keeper.is_away(signers.front())
                                        ? "none of the signers is up; name others with --signers"
                                        : "too many replacements were begun; let this one end");
    }
    for (const NodeId node : std::views::keys(directory.contents().members)) {
        if (admin::is_member(directory, node) && state.reports[node].key.empty()) {
            return fail(Errc::kInvalid,
                        "node {} has not told its key yet, so it might be locked out "
                        "afterwards; start or remove it first",
                        node);
        }
    }
    trust.signers = std::move(signers);
    trust.are_signers_inherited = false;
    return {};
}

// Begins a replacement, or lets the one that is under way continue. That one starts over if it
// would not achieve its purpose: the operator wants other signers, or a node has been removed since
// it began, and may have learned some of the new secrets.
Result<void> replace(const SecretsKeeper& keeper, SecretsState& state,
                     const admin::ReplaceSecrets& request) {
    admin::Trust& trust = state.trust;
    const std::uint64_t removals = admin::count_removals(keeper.parts().directory.state());
    if (trust.step != admin::SecretsStep::kDone && removals == trust.removals_at_begin &&
        (request.signers.empty() || std::ranges::is_permutation(request.signers, trust.signers))) {
        trust.are_clients_ready = trust.are_clients_ready || request.clients_ready;
        return {};
    }
    if (!trust.authorities.empty() || !request.signers.empty()) {
        TRY(choose_signers(keeper, state, request.signers));
    }
    ++trust.generation;
    trust.step = admin::SecretsStep::kMaking;
    trust.are_clients_ready = request.clients_ready;
    trust.removals_at_begin = removals;
    return {};
}

Task<Result<SecretsStatus>> replace_secrets(SecretsKeeper& keeper, admin::ReplaceSecrets request,
                                            admin::Call& call) {
    const Keyring::Facts here = CO_TRY(co_await keeper.facts());
    co_return co_await change_trust(keeper, call, [&](SecretsState& state) -> Result<void> {
        if (!here.authorities.empty() && state.trust.authorities.empty()) {
            return fail(Errc::kRetry, "the cluster has not recorded its authority yet");
        }
        return replace(keeper, state, request);
    });
}

Task<Result<SecretsStatus>> set_signers(SecretsKeeper& keeper, admin::SetSigners request,
                                        admin::Call& call) {
    co_return co_await change_trust(keeper, call, [&](SecretsState& state) -> Result<void> {
        TRY(check_signers(keeper, state, request.signers));
        if (state.trust.step != admin::SecretsStep::kDone ||
            state.holders(keeper.parts().directory.state()).empty()) {
            return fail(Errc::kInvalid,
                        "the authority is being replaced, or no member holds its key; name the "
                        "signers of a new one with `distkv secrets replace --signers N`");
        }
        state.trust.signers = request.signers;
        return {};
    });
}

Task<Result<admin::RevokedCertificate>> revoke(SecretsKeeper& keeper,
                                               admin::RevokeCertificate request,
                                               admin::Call& call) {
    if (keeper.admission().keyring == nullptr) {
        co_return fail(Errc::kInvalid, "this cluster speaks no TLS, so it accepts no certificates");
    }
    const Keyring::Certificate it =
        CO_TRY(keeper.admission().keyring->describe(request.certificate));
    const time::Budget budget = CO_TRY(
        co_await admin::confirm_caller(keeper.parts().directory, keeper.parts().service, call));
    const auto changes = [&]() -> Result<SecretsKeeper::Changes> {
        const model::SharedSettings& all = keeper.settings();
        SecretsState state(all);
        if (it.is_authority ||
            state.member_with(keeper.parts().directory.state(), it.key) != directory::kNoNode) {
            return fail(Errc::kInvalid,
                        "this is the certificate of an authority or of a member, and the cluster "
                        "needs it; remove that node, or run `distkv secrets replace`");
        }
        if (state.revoked.size() >= kRevokedMax && !state.revoked.contains(it.key)) {
            return fail(Errc::kInvalid,
                        "at most {} certificates can be revoked; replace their "
                        "authority instead",
                        kRevokedMax);
        }
        // The same key may have been revoked before, in a certificate that expires later.
        const Hlc until = std::max(it.expires, state.revoked[it.key].until);
        return SecretsKeeper::Changes{
            {admin::expiring_name(access::kRevokedKey, it.key),
             admin::Expiring{until, it.name.substr(0, 64)}.setting()},
            {Bytes(access::kRevocationsSetting), std::to_string(all.version)}};
    };
    CO_TRY(co_await keeper.change(changes, budget));
    co_return admin::RevokedCertificate{it.name, it.key, date_of(it.expires)};
}

}  // namespace

std::vector<http::HttpRoute> secrets_routes(SecretsKeeper& keeper) {
    return {admin::route(admin::kSecretsStatus, std::ref(keeper), show_secrets),
            admin::route(admin::kReplaceSecrets, std::ref(keeper), replace_secrets),
            admin::route(admin::kSetSigners, std::ref(keeper), set_signers),
            admin::route(admin::kRevokeCertificate, std::ref(keeper), revoke)};
}

}  // namespace distkv::node
