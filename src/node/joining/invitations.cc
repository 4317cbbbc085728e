#include "node/joining/invitations.h"

#include "admin/api/cluster.h"
#include "admin/routes/routes.h"
#include "http/caller.h"
#include "node/joining/token.h"
#include "time/text.h"

namespace distkv::node {

namespace {

constexpr std::size_t kInvitingNodesMax = 5;
constexpr std::size_t kJoinTokensMax = 1000;

// The record of a token, which the directory keeps until the token expires.
struct TokenRecord {
    std::string made_by = {};
    std::uint64_t uses = 0;
    std::vector<std::string> used_by = {};  // Incarnations.
    bool is_revoked = false;
    admin::Fields fields() {
        return {
            {"made_by", made_by}, {"uses", uses}, {"used_by", used_by}, {"is_revoked", is_revoked}};
    }
};

// Changes the record of a token. If there is none yet, `edit` gets `blank`, and the new record
// expires at `until`.
Task<Result<void>> edit_token(SecretsKeeper& keeper, std::string id, TokenRecord blank,
                              WallTime until, time::Budget budget,
                              std::function<Result<void>(TokenRecord&, bool is_new)> edit) {
    const std::string name = admin::expiring_name(kJoinTokenKind, id);
    const auto changes = [&]() -> Result<SecretsKeeper::Changes> {
        const model::SharedSettings& all = keeper.settings();
        const bool is_new = all.text_of(name).empty();
        admin::Expiring setting = admin::Expiring::in(all.text_of(name));
        TokenRecord record = admin::from_json<TokenRecord>(setting.text).value_or(blank);
        TRY(edit(record, is_new));
        setting = {is_new ? Hlc::at(until) : setting.until, admin::to_json(record).line()};
        if (setting.setting() == all.text_of(name)) {
            return {};
        }
        return SecretsKeeper::Changes{admin::change_from(all, name, setting.setting())};
    };
    co_return co_await keeper.change(changes, budget);
}

Task<Result<admin::Invitation>> invite(const Gate& gate, admin::InviteNode request,
                                       admin::Call& call) {
    SecretsKeeper& keeper = gate.keeper;
    const SecretsKeeper::Parts& parts = keeper.parts();
    CO_TRY(check_knows_cluster(gate));
    const std::uint64_t uses = request.uses.value_or(1);
    if (request.seconds == 0 || request.seconds > admin::kTokenSecondsMax || uses == 0 ||
        uses > directory::kNodesMax) {
        co_return fail(Errc::kInvalid, "seconds: must be from 1 to {}; uses: from 1 to {}",
                       admin::kTokenSecondsMax, directory::kNodesMax);
    }
    const time::Budget budget =
        CO_TRY(co_await admin::confirm_caller(parts.directory, parts.service, call));
    const Keyring::Facts here = CO_TRY(co_await keeper.facts());
    const bool is_counted = keeper.may_record() || request.uses;
    const JoinToken token{
        gate.tls.with_clients ? here.fingerprint : "",
        parts.service.cluster().now().physical() + std::chrono::seconds(request.seconds), uses,
        is_counted ? keeper.draw_secret().substr(0, 16) : ""};
    admin::Invitation invitation{.token = token.signed_with(keeper.secret()),
                                 .tls = gate.tls.with_clients,
                                 .needs_certificate = keeper.admission().needs_certificate,
                                 .verify = keeper.admission().verifies_clients};
    if (is_counted) {
        invitation.id = id_of_token(invitation.token);
        const TokenRecord blank{call.turn.caller->login().user().name, uses};
        const auto has_room = [&keeper](TokenRecord&, bool) -> Result<void> {
            return admin::all_expiring(keeper.settings(), kJoinTokenKind).size() < kJoinTokensMax
                       ? Result<void>()
                       : fail(Errc::kInvalid,
                              "{} tokens have not expired yet, and "
                              "that is the limit; make one with more uses",
                              kJoinTokensMax);
        };
        CO_TRY(co_await edit_token(keeper, *invitation.id, blank, token.expires, budget, has_room));
    }
    std::vector<std::string>& join = invitation.join;
    for (const auto& [node, member] : parts.directory.state().contents().members) {
        if (!member.is_removed() && !member.info.endpoints.http.empty()) {
            join.insert(node == parts.world.node() ? join.begin() : join.end(),
                        member.info.endpoints.http);
        }
    }
    join.resize(std::min(join.size(), kInvitingNodesMax));
    co_return invitation;
}

Task<Result<admin::JoinTokenList>> list_tokens(const Gate& gate, admin::NoFields /*request*/,
                                               admin::Call& call) {
    const SecretsKeeper::Parts& parts = gate.keeper.parts();
    static_cast<void>(CO_TRY(co_await admin::confirm_caller(parts.directory, parts.service, call)));
    admin::JoinTokenList list;
    for (const auto& [id, setting] : admin::all_expiring(gate.keeper.settings(), kJoinTokenKind)) {
        const auto record = admin::from_json<TokenRecord>(setting.text).value_or(TokenRecord());
        if (setting.until > parts.service.cluster().now()) {
            list.tokens.push_back({id, record.made_by, time::to_string(setting.until.physical()),
                                   record.uses, record.used_by.size(), record.is_revoked});
        }
    }
    std::ranges::sort(list.tokens, {}, &admin::JoinTokenInfo::expires);
    co_return list;
}

Task<Result<admin::Changed>> revoke_token(const Gate& gate, admin::RevokeJoinToken request,
                                          admin::Call& call) {
    const SecretsKeeper::Parts& parts = gate.keeper.parts();
    const time::Budget budget =
        CO_TRY(co_await admin::confirm_caller(parts.directory, parts.service, call));
    admin::Changed done;
    const auto revoke = [&](TokenRecord& record, bool is_new) -> Result<void> {
        if (is_new && !(request.unlisted && is_token_id(request.id))) {
            return call.fail(http::Problem::kNoSuchName,
                             "no token has this id; `distkv secrets tokens` lists them");
        }
        done.changed = !std::exchange(record.is_revoked, true);
        return {};
    };
    const WallTime latest =
        parts.service.cluster().now().physical() + std::chrono::seconds(admin::kTokenSecondsMax);
    CO_TRY(co_await edit_token(gate.keeper, request.id, TokenRecord(), latest, budget, revoke));
    co_return done;
}

}  // namespace

Result<void> check_knows_cluster(const Gate& gate) {
    const SecretsKeeper::Parts& parts = gate.keeper.parts();
    return parts.directory.state().exists() && parts.service.users().is_known()
               ? Result<void>()
               : fail(Errc::kRetry, "this node does not know its cluster yet");
}

Task<Result<void>> use_token(const Gate& gate, std::string token, std::string incarnation,
                             time::Budget budget) {
    SecretsKeeper& keeper = gate.keeper;
    service::Service& service = keeper.parts().service;
    if (token.empty() && !gate.tls.with_clients && service.users().is_open()) {
        co_return Result<void>();
    }
    const JoinToken said = CO_TRY(verify_join_token(token, keeper.secret()));
    if (const Duration ago = service.cluster().now().physical() - said.expires;
        ago > Duration::zero()) {
        co_return fail(Errc::kInvalid,
                       "cluster.token expired {} ago; `distkv cluster add` makes a new one",
                       time::to_text(ago));
    }
    if (!keeper.may_record()) {
        co_return Result<void>();
    }
    const auto use = [&](TokenRecord& record, bool /*is_new*/) -> Result<void> {
        // The secret may just have been replaced, and this node may still be using the old one.
        if (const std::string newest = admin::SecretsState(keeper.settings()).trust.secret;
            !newest.empty()) {
            static_cast<void>(TRY(verify_join_token(token, newest)));
        }
        const bool is_first_call = !std::ranges::contains(record.used_by, incarnation);
        if (record.is_revoked || (is_first_call && record.used_by.size() >= said.uses)) {
            return fail(
                Errc::kInvalid, "cluster.token {}; `distkv cluster add` makes a new one",
                record.is_revoked ? "has been revoked" : "has admitted as many nodes as it may");
        }
        record.used_by.insert(record.used_by.end(), is_first_call ? 1 : 0, incarnation);
        return {};
    };
    const TokenRecord blank{.uses = said.uses};
    co_return co_await edit_token(keeper, id_of_token(token), blank, said.expires, budget, use);
}

std::vector<http::HttpRoute> token_routes(const Gate& gate) {
    return {admin::route(admin::kInviteNode, gate, invite),
            admin::route(admin::kListJoinTokens, gate, list_tokens),
            admin::route(admin::kRevokeJoinToken, gate, revoke_token)};
}

}  // namespace distkv::node
