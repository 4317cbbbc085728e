#include "node/joining/joining.h"

#include "access/tokens.h"
#include "directory/region_names.h"
#include "node/joining/invitations.h"
#include "node/joining/meeting.h"

namespace distkv::node {

namespace {

constexpr Duration kJoinAttemptTimeout = 5s;
constexpr Duration kAskAgainAfter = 500ms;
constexpr Duration kTellAgainAfter = 30s;

std::string hex(const directory::Incarnation& incarnation) {
    return base::hex(Bytes(incarnation.bytes.begin(), incarnation.bytes.end()));
}

Result<directory::Incarnation> incarnation_in(std::string_view text) {
    directory::Incarnation incarnation;
    bool fine = text.size() == 2 * incarnation.bytes.size();
    for (std::size_t i = 0; fine && i < incarnation.bytes.size(); ++i) {
        const char* const end = text.data() + 2 * i + 2;
        fine = std::from_chars(text.data() + 2 * i, end, incarnation.bytes[i], 16).ptr == end;
    }
    return fine ? Result<directory::Incarnation>(incarnation)
                : fail(Errc::kInvalid, "incarnation: must be 32 hexadecimal digits");
}

// A JoinAsk as JSON.
struct JoinRequest {
    JoinAsk ask;
    std::string incarnation = hex(ask.incarnation);

    admin::Fields fields() {
        directory::MemberInfo& info = ask.info;
        return {{"token", ask.token},          {"incarnation", incarnation},
                {"region", ask.region},        {"rack", info.rack},
                {"weight", info.weight},       {"reactors", info.reactors},
                {"software", info.software},   {"feature_level", info.feature_level},
                {"peer", info.endpoints.peer}, {"resp", info.endpoints.resp},
                {"http", info.endpoints.http}, {"cluster", info.endpoints.cluster},
                {"tls", ask.peers_speak_tls},  {"needs_authority", ask.needs_authority}};
    }
    [[nodiscard]] Result<JoinAsk> decoded() const {
        JoinAsk whole = ask;
        whole.incarnation = TRY(incarnation_in(incarnation));
        return whole;
    }
};

// An Admitted as JSON. The id is a string: many JSON readers keep only 53 bits of a number.
struct JoinAnswer {
    Membership membership;
    ClusterSecrets secrets;
    std::string cluster = to_string(membership.cluster);
    std::vector<SeatInfo> seats = seat_infos(membership.seats);

    admin::Fields fields() {
        return {{"cluster", cluster},
                {"name", membership.cluster_name},
                {"node", membership.node},
                {"region", membership.region},
                {"seats", seats},
                {"secret", secrets.secret},
                {"authority", secrets.authority},
                {"authority_key", secrets.authority_key}};
    }
    [[nodiscard]] Result<Admitted> decoded() const {
        Membership whole = membership;
        whole.cluster = TRY(admin::from_json<base::ClusterId>(cluster));
        whole.seats = TRY(seats_of(seats));
        return Admitted{std::move(whole), secrets};
    }
};

constexpr admin::Operation<JoinRequest, JoinAnswer> kJoin{
    {"joinCluster", "POST", "/v1/cluster/join", admin::Permission::kNode,
     "Admits a new node. Only nodes call this."}};

struct CertifyRequest {
    std::string token;
    std::string incarnation;
    CertificateRequest request;
    admin::Fields fields() {
        return {{"token", token}, {"incarnation", incarnation}, {"request", request}};
    }
};
struct CertifyAnswer {
    std::string certificate;
    admin::Fields fields() { return {{"certificate", certificate}}; }
};
constexpr admin::Operation<CertifyRequest, CertifyAnswer> kCertify{
    {"certifyNode", "POST", "/v1/cluster/certify", admin::Permission::kNode,
     "Gives a node that was just admitted its first certificate. Only nodes call this."}};

}  // namespace

std::string encode(const JoinAsk& ask) {
    return admin::to_json(JoinRequest{ask}).line();
}

Result<JoinAsk> decode_join_ask(std::string_view json) {
    return TRY(admin::from_json<JoinRequest>(json)).decoded();
}

std::string encode(const Admitted& admitted) {
    return admin::to_json(JoinAnswer{admitted.member, admitted.secrets}).line();
}

Result<Admitted> decode_admitted(std::string_view json) {
    return TRY(admin::from_json<JoinAnswer>(json)).decoded();
}

namespace {

void note_join(const Gate& gate, const admin::Call& call, service::AuditEntry entry) {
    entry.peer = call.turn.peer;
    gate.keeper.parts().service.audit().note(std::move(entry));
}

Task<Result<void>> check_token(const Gate& gate, std::string token,
                               directory::Incarnation incarnation, admin::Call& call) {
    const Result<void> used =
        co_await use_token(gate, std::move(token), hex(incarnation), call.turn.budget);
    if (!used && used.error().code == Errc::kInvalid) {
        note_join(gate, call, {.kind = service::AuditEntry::kRefusal, .what = "join token"});
        co_return call.fail(http::Problem::kForbidden, used.error().detail);
    }
    co_return used;
}

Result<void> check_same_tls(const Gate& gate, const JoinAsk& ask) {
    const bool lacks_authority =
        ask.needs_authority && gate.keeper.admission().secrets.authority.empty();
    if (ask.peers_speak_tls == gate.tls.with_peers && !lacks_authority) {
        return {};
    }
    return fail(Errc::kInvalid,
                gate.tls.with_peers
                    ? "nodes of this cluster speak TLS; add [tls] to the settings, with a "
                      "certificate of its authority"
                    : "nodes of this cluster speak no TLS; remove [tls] from the settings");
}

Task<Result<Membership>> let_in(control::DirectoryClient& directory, JoinAsk ask,
                                time::Budget budget) {
    // Any name of a region will do: a node in us-east-1 joins region us-east.
    const auto region = directory::find_region(directory.state(), ask.region);
    const directory::Answer answer = CO_TRY(co_await directory.submit(
        directory::Join{
            .incarnation = ask.incarnation,
            .region = region ? directory.state().cluster().regions.at(*region).name : ask.region,
            .info = ask.info,
            // The node announces its endpoints itself once it runs.
            .said = Hlc{1}},
        budget));
    const directory::Cluster& cluster = directory.state().cluster();
    std::vector<control::Seat> seats = directory.addresses().seats();
    for (control::Seat& seat : seats) {
        seat.said = {};  // An identity does not keep it.
    }
    co_return Membership{.cluster = cluster.id,
                         .cluster_name = cluster.name,
                         .node = answer.node,
                         .region = ask.region,
                         .seats = std::move(seats)};
}

Task<Result<JoinAnswer>> admit(const Gate& gate, const JoinRequest& request, admin::Call& call) {
    SecretsKeeper& keeper = gate.keeper;
    JoinAsk ask = CO_TRY(request.decoded());
    CO_TRY(check_knows_cluster(gate));
    CO_TRY(check_same_tls(gate, ask));
    CO_TRY(co_await check_token(gate, ask.token, ask.incarnation, call));
    ClusterSecrets secrets{.secret = keeper.secret()};
    if (keeper.may_record()) {
        secrets.authority = admin::SecretsState(keeper.settings()).trust.all_authorities();
    } else if (ask.needs_authority) {
        secrets = keeper.admission().secrets;
    }
    // The nodes that are members when the authority is first recorded count as holders of its key.
    // This node would not have the key, so it must join later.
    if (secrets.authority.empty() && keeper.may_record() &&
        !keeper.admission().secrets.authority.empty()) {
        co_return fail(Errc::kRetry, "the cluster has not recorded its authority yet");
    }
    Membership member =
        CO_TRY(co_await let_in(keeper.parts().directory, std::move(ask), call.turn.budget));
    note_join(gate, call, {.what = "join", .object = "node " + to_string(member.node)});
    co_return JoinAnswer{std::move(member), std::move(secrets)};
}

// The key is recorded before the node has its certificate, so that a removal can revoke it.
Task<Result<CertifyAnswer>> certify_joiner(const Gate& gate, const CertifyRequest& asked,
                                           admin::Call& call) {
    SecretsKeeper& keeper = gate.keeper;
    const directory::Incarnation incarnation = CO_TRY(incarnation_in(asked.incarnation));
    CO_TRY(check_knows_cluster(gate));
    CO_TRY(co_await check_token(gate, asked.token, incarnation, call));
    const NodeId node = asked.request.node;
    const auto check_joins = [&]() -> Result<SecretsKeeper::Changes> {
        const directory::Member* const member = keeper.parts().directory.state().find(node);
        if (keeper.admission().keyring == nullptr || member == nullptr ||
            member->incarnation != incarnation ||
            member->state != directory::MemberState::kJoining) {
            return fail(Errc::kInvalid, "only a node that is joining gets a certificate this way");
        }
        return {};
    };
    CO_TRY(co_await keeper.change(check_joins, call.turn.budget));
    std::string certificate = CO_TRY(co_await keeper.ask_signers(asked.request));
    const Keyring::Certificate made = CO_TRY(keeper.admission().keyring->describe(certificate));
    const auto record = [&]() -> Result<SecretsKeeper::Changes> {
        static_cast<void>(TRY(check_joins()));
        admin::SecretsState state(keeper.settings());
        const model::SettingChange report = admin::SecretsState::store_report(
            node, {.key = made.key, .expires = made.expires.word});
        SecretsKeeper::Changes changes{
            admin::change_from(keeper.settings(), report.name, report.text)};
        // A node that has crashed asks again with another key. Only the last one may count.
        const admin::SecretsReport former = state.reports[node];
        const NodeId owner = state.member_with(keeper.parts().directory.state(), made.key);
        if ((!former.key.empty() && state.revoked.size() >= kRevokedMax) ||
            std::ranges::contains(state.trust.authorities, made.key, &admin::Authority::key) ||
            state.revoked.contains(made.key) || (owner != directory::kNoNode && owner != node)) {
            return fail(Errc::kInvalid, "that key is not new, or too many have been revoked");
        }
        if (!former.key.empty() && former.key != made.key) {
            changes.push_back(
                {admin::expiring_name(access::kRevokedKey, former.key),
                 admin::Expiring{{former.expires}, "node-" + to_string(node)}.setting()});
        }
        return changes;
    };
    CO_TRY(co_await keeper.change(record, call.turn.budget));
    co_return CertifyAnswer{std::move(certificate)};
}

// Tries the endpoints in turn. Returns the body of the first answer.
Task<Result<std::string>> ask_until_answered(World& world, std::vector<std::string> endpoints,
                                             admin::HttpQuestion question, time::Budget budget) {
    Error last{Errc::kRetry, "no node was asked"};
    std::string why;  // For this round: each endpoint, and what was wrong there.
    std::string told;
    MonoTime told_at{};
    for (std::size_t n = 0; !budget.spent(world.mono_now()); ++n) {
        const std::string& endpoint = endpoints[n % endpoints.size()];
        const Duration patience = std::min(kJoinAttemptTimeout, budget.left(world.mono_now()));
        question.endpoint = endpoint;
        const auto said = co_await admin::http_call(world, question, world.budget(patience));
        if (said && said->status == 200) {
            co_return said->body;
        }
        if (said && said->status >= 400 && said->status < 500) {
            co_return fail(Errc::kInvalid, endpoint + " refuses this node: " + said->problem());
        }
        last = said ? Error{Errc::kRetry, endpoint + ": " + said->problem()} : said.error();
        why += (why.empty() ? "" : "; ") + last.detail;
        if ((n + 1) % endpoints.size() == 0) {
            if (why != told || world.mono_now() - told_at >= kTellAgainAfter) {
                world.log().warn("cannot_join_yet", {{"tries", endpoints.size()}, {"why", why}});
                told = why;
                told_at = world.mono_now();
            }
            why.clear();
            co_await world.sleep_for(kAskAgainAfter);
        }
    }
    co_return std::unexpected(std::move(last));
}

}  // namespace

std::vector<http::HttpRoute> join_routes(const Gate& gate) {
    std::vector<http::HttpRoute> all = token_routes(gate);
    all.push_back(admin::route(kJoin, gate, admit));
    all.push_back(admin::route(kCertify, gate, certify_joiner));
    return all;
}

Task<Result<Admitted>> ask_to_join(World& world, std::vector<std::string> endpoints, JoinAsk ask,
                                   time::Budget budget) {
    const admin::HttpQuestion question = admin::question_for(kJoin, {std::move(ask)}, "");
    const std::string body =
        CO_TRY(co_await ask_until_answered(world, endpoints, question, budget));
    co_return decode_admitted(body);
}

Task<Result<std::string>> ask_for_certificate(World& world, std::vector<std::string> endpoints,
                                              JoinAsk ask, CertificateRequest request,
                                              time::Budget budget) {
    const admin::HttpQuestion question =
        admin::question_for(kCertify, {ask.token, hex(ask.incarnation), std::move(request)}, "");
    const std::string body =
        CO_TRY(co_await ask_until_answered(world, endpoints, question, budget));
    co_return CO_TRY(admin::from_json<CertifyAnswer>(body)).certificate;
}

}  // namespace distkv::node
