#include "node/joining/joining.h"

#include <charconv>
#include <utility>

#include "admin/api/operation.h"
#include "directory/region_names.h"
#include "node/joining/meeting.h"
#include "wire/digest.h"

namespace distkv::node {

using base::Errc;
using base::fail;
using base::Result;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr time::Duration kJoinAttemptTimeout = 5s;
constexpr time::Duration kAskAgainAfter = 500ms;
constexpr time::Duration kTellAgainAfter = 30s;

std::string hex(const directory::Incarnation& incarnation) {
    std::string text;
    for (const std::uint8_t byte : incarnation.bytes) {
        text += "0123456789abcdef"[byte / 16];
        text += "0123456789abcdef"[byte % 16];
    }
    return text;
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
        return {{"secret", ask.secret},
                {"incarnation", incarnation},
                {"region", ask.region},
                {"rack", info.rack},
                {"weight", info.weight},
                {"software", info.software},
                {"feature_level", info.feature_level},
                {"peer", info.endpoints.peer},
                {"resp", info.endpoints.resp},
                {"http", info.endpoints.http},
                {"cluster", info.endpoints.cluster},
                {"tls", ask.peers_speak_tls}};
    }
    [[nodiscard]] Result<JoinAsk> decoded() const {
        JoinAsk whole = ask;
        whole.incarnation = TRY(incarnation_in(incarnation));
        return whole;
    }
};

// A Membership as JSON. The id is a string: many JSON readers keep only 53 bits of a number.
struct JoinAnswer {
    Membership membership;
    std::string cluster = to_string(membership.cluster);
    std::vector<SeatInfo> seats = seat_infos(membership.seats);

    admin::Fields fields() {
        return {{"cluster", cluster},
                {"name", membership.cluster_name},
                {"node", membership.node},
                {"region", membership.region},
                {"seats", seats}};
    }
    [[nodiscard]] Result<Membership> decoded() const {
        Membership whole = membership;
        whole.cluster = TRY(admin::from_json<base::ClusterId>(cluster));
        whole.seats = TRY(seats_of(seats));
        return whole;
    }
};

constexpr admin::Operation<JoinRequest, JoinAnswer> kJoin{
    {"POST", "/v1/cluster/join", admin::Permission::kNode,
     "Admits a new node. Only nodes call this."}};

}  // namespace

std::string encode(const JoinAsk& ask) {
    return admin::to_json(JoinRequest{ask}).line();
}

Result<JoinAsk> decode_join_ask(std::string_view json) {
    return TRY(admin::from_json<JoinRequest>(json)).decoded();
}

std::string encode(const Membership& membership) {
    return admin::to_json(JoinAnswer{membership}).line();
}

Result<Membership> decode_membership(std::string_view json) {
    return TRY(admin::from_json<JoinAnswer>(json)).decoded();
}

directory::SecretHash hash_of(std::string_view secret) {
    return secret.empty() ? directory::SecretHash{} : wire::digest_of(secret);
}

namespace {

bool is_welcome(const directory::SecretHash& wanted, std::string_view secret) {
    return wanted == directory::SecretHash{} || wire::same_digest(wanted, hash_of(secret));
}

Task<Result<Membership>> let_in(control::DirectoryClient& directory, JoinAsk ask,
                                time::Budget budget) {
    if (!directory.state().exists()) {
        co_return fail(Errc::kRetry, "this node does not know its cluster yet");
    }
    if (!is_welcome(directory.state().cluster().join_secret, ask.secret)) {
        co_return fail(Errc::kInvalid,
                       "wrong secret; cluster.secret_file must hold the same secret on every node");
    }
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

}  // namespace

http::HttpRoute join_route(control::DirectoryClient& directory, bool peers_speak_tls) {
    const auto admit = [peers_speak_tls](control::DirectoryClient* its, const JoinRequest& request,
                                         admin::Call& call) -> Task<Result<JoinAnswer>> {
        JoinAsk ask = CO_TRY(request.decoded());
        if (ask.peers_speak_tls != peers_speak_tls) {
            co_return fail(
                Errc::kInvalid,
                peers_speak_tls
                    ? "nodes of this cluster speak TLS; add [tls] to the settings, with a "
                      "certificate of its authority"
                    : "nodes of this cluster speak no TLS; remove [tls] from the settings");
        }
        Membership membership = CO_TRY(co_await let_in(*its, std::move(ask), call.turn.budget));
        co_return JoinAnswer{std::move(membership)};
    };
    return admin::route(kJoin, &directory, admit);
}

Task<Result<Membership>> ask_to_join(world::World& world, std::vector<std::string> endpoints,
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
            co_return decode_membership(said->body);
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
