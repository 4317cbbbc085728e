#include "node/joining/joining.h"

#include <charconv>
#include <utility>

#include "admin/api/cluster.h"
#include "admin/routes/routes.h"
#include "base/digits.h"
#include "base/format.h"
#include "directory/region_names.h"
#include "node/joining/meeting.h"
#include "node/joining/token.h"
#include "time/duration_text.h"

namespace distkv::node {

using base::fail;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kJoinAttemptTimeout = 5s;
constexpr time::Duration kAskAgainAfter = 500ms;
constexpr time::Duration kTellAgainAfter = 30s;
constexpr std::size_t kInvitingNodesMax = 5;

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

Result<void> check_knows_cluster(const Gate& gate) {
    return gate.directory.state().exists() && gate.service.users().is_known()
               ? Result<void>()
               : fail(Errc::kRetry, "this node does not know its cluster yet");
}

Result<void> check_token(const Gate& gate, const std::string& token) {
    if (token.empty() && !gate.tls.with_clients && gate.service.users().is_open()) {
        return {};
    }
    const time::WallTime expires = TRY(verify_join_token(token, gate.admission.secrets.secret));
    if (const time::Duration ago = gate.world.wall_now() - expires; ago > 0s) {
        return fail(
            Errc::kInvalid,
            fmt::format("cluster.token expired {} ago; `distkv cluster add` makes a new one",
                        time::to_text(ago)));
    }
    return {};
}

Result<void> check_same_tls(const Gate& gate, const JoinAsk& ask) {
    const bool lacks_authority =
        ask.needs_authority && gate.admission.secrets.authority_key.empty();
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
            .said = time::Hlc{1}},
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
    const auto note = [&](service::AuditEntry::Kind kind, std::string what, std::string object) {
        gate.service.audit().note(
            {kind, {}, std::string(call.turn.peer), std::move(what), std::move(object)});
    };
    JoinAsk ask = CO_TRY(request.decoded());
    CO_TRY(check_knows_cluster(gate));
    if (const Result<void> valid = check_token(gate, ask.token); !valid) {
        note(service::AuditEntry::kRefusal, "join token", "");
        co_return call.fail(http::Problem::kForbidden, valid.error().detail);
    }
    CO_TRY(check_same_tls(gate, ask));
    const ClusterSecrets& all = gate.admission.secrets;
    ClusterSecrets secrets = ask.needs_authority ? all : ClusterSecrets{.secret = all.secret};
    Membership member = CO_TRY(co_await let_in(gate.directory, std::move(ask), call.turn.budget));
    note(service::AuditEntry::kAct, "join", "node " + to_string(member.node));
    co_return JoinAnswer{std::move(member), std::move(secrets)};
}

Task<Result<admin::Invitation>> invite(const Gate& gate, admin::InviteNode request,
                                       admin::Call& call) {
    CO_TRY(check_knows_cluster(gate));
    if (request.seconds == 0 || request.seconds > admin::kTokenSecondsMax) {
        co_return fail(Errc::kInvalid,
                       fmt::format("seconds: must be from 1 to {}", admin::kTokenSecondsMax));
    }
    static_cast<void>(CO_TRY(co_await admin::confirm_caller(gate.directory, gate.service, call)));
    const JoinToken token{gate.admission.fingerprint,
                          gate.world.wall_now() + std::chrono::seconds(request.seconds)};
    admin::Invitation invitation{.token = token.signed_with(gate.admission.secrets.secret),
                                 .tls = gate.tls.with_clients,
                                 .needs_certificate = gate.admission.needs_certificate,
                                 .verify = gate.admission.verifies_clients};
    std::vector<std::string>& join = invitation.join;
    for (const auto& [node, member] : gate.directory.state().contents().members) {
        if (!member.is_removed() && !member.info.endpoints.http.empty()) {
            join.insert(node == gate.world.node() ? join.begin() : join.end(),
                        member.info.endpoints.http);
        }
    }
    join.resize(std::min(join.size(), kInvitingNodesMax));
    co_return invitation;
}

}  // namespace

std::vector<http::HttpRoute> join_routes(const Gate& gate) {
    return {admin::route(admin::kInviteNode, gate, invite), admin::route(kJoin, gate, admit)};
}

Task<Result<Admitted>> ask_to_join(world::World& world, std::vector<std::string> endpoints,
                                   JoinAsk ask, time::Budget budget) {
    base::Error last{Errc::kRetry, "no node was asked"};
    std::string why;  // For this round: each endpoint, and what was wrong there.
    std::string told;
    time::MonoTime told_at{};
    for (std::size_t n = 0; !budget.spent(world.mono_now()); ++n) {
        const std::string& endpoint = endpoints[n % endpoints.size()];
        const time::Duration patience =
            std::min(kJoinAttemptTimeout, budget.left(world.mono_now()));
        const auto said =
            co_await admin::http_call(world, admin::question_for(kJoin, {ask}, endpoint),
                                      time::Budget::starting(world.mono_now(), patience));
        if (said && said->status == 200) {
            co_return decode_admitted(said->body);
        }
        if (said && said->status >= 400 && said->status < 500) {
            co_return fail(Errc::kInvalid, endpoint + " refuses this node: " + said->problem());
        }
        last = said ? base::Error{Errc::kRetry, endpoint + ": " + said->problem()} : said.error();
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

}  // namespace distkv::node
