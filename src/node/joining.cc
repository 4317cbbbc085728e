#include "node/joining.h"

#include <charconv>
#include <utility>

#include "directory/region_names.h"
#include "http/problem.h"
#include "node/http_call.h"
#include "wire/digest.h"
#include "wire/json.h"

namespace distkv::node {

using base::Errc;
using base::fail;
using base::Result;
using http::HttpReply;
using http::HttpTurn;
using wire::Json;
using world::Task;
using namespace std::chrono_literals;

namespace {

constexpr std::size_t kAskBytesMax = std::size_t{16} << 10;
constexpr time::Duration kPatienceOfOne = 5s;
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
                : fail(Errc::kInvalid, "incarnation: 32 hexadecimal digits are needed");
}

// Reads members of an object; the first that is missing or wrong is the error.
class Members {
public:
    explicit Members(const Json& object) : object_(object) {}

    std::string text(std::string_view name) {
        const Json* const found = object_.find(name);
        if (found == nullptr || found->text() == nullptr) {
            wrong_ = wrong_.empty() ? std::string(name) + ": a text is needed" : wrong_;
            return {};
        }
        return *found->text();
    }
    std::uint64_t number(std::string_view name) {
        const Json* const found = object_.find(name);
        const auto number = found == nullptr ? std::nullopt : found->number();
        if (!number) {
            wrong_ = wrong_.empty() ? std::string(name) + ": a whole number is needed" : wrong_;
        }
        return number.value_or(0);
    }
    [[nodiscard]] Result<void> finish() const {
        return wrong_.empty() ? Result<void>() : fail(Errc::kInvalid, wrong_);
    }

private:
    const Json& object_;
    std::string wrong_;
};

Result<Json> object_in(std::string_view json) {
    Json object = TRY(wire::parse_json(json));
    if (object.members() == nullptr) {
        return fail(Errc::kInvalid, "a JSON object is needed");
    }
    return object;
}

}  // namespace

std::string encode(const JoinAsk& ask) {
    const directory::MemberInfo& info = ask.info;
    return Json(Json::Object{{"secret", ask.secret},
                             {"incarnation", hex(ask.incarnation)},
                             {"region", ask.region},
                             {"rack", info.rack},
                             {"weight", info.weight},
                             {"software", info.software},
                             {"feature_level", info.feature_level},
                             {"peer", info.endpoints.peer},
                             {"resp", info.endpoints.resp},
                             {"http", info.endpoints.http},
                             {"cluster", info.endpoints.cluster},
                             {"tls", ask.peers_speak_tls}})
        .line();
}

Result<JoinAsk> decode_join_ask(std::string_view json) {
    const Json object = TRY(object_in(json));
    Members in(object);
    JoinAsk ask{.secret = in.text("secret"), .incarnation = {}, .region = in.text("region")};
    const std::string incarnation = in.text("incarnation");
    ask.info = {.endpoints = {.peer = in.text("peer"),
                              .resp = in.text("resp"),
                              .http = in.text("http"),
                              .cluster = in.text("cluster")},
                .rack = in.text("rack"),
                .weight = in.number("weight"),
                .software = in.text("software"),
                .feature_level = in.number("feature_level")};
    TRY(in.finish());
    const Json* const tls = object.find("tls");
    ask.peers_speak_tls = tls != nullptr && tls->yes() == true;
    ask.incarnation = TRY(incarnation_in(incarnation));
    return ask;
}

std::string encode(const Membership& membership) {
    Json::Array seats;
    for (const control::Seat& seat : membership.seats) {
        seats.emplace_back(Json::Object{{"node", seat.node.value},
                                        {"replica", seat.replica.value},
                                        {"endpoint", seat.endpoint}});
    }
    // The id is a string: many JSON readers keep only 53 bits of a number.
    return Json(Json::Object{{"cluster", to_string(membership.cluster)},
                             {"name", membership.cluster_name},
                             {"node", membership.node.value},
                             {"region", membership.region},
                             {"seats", std::move(seats)}})
        .line();
}

Result<Membership> decode_membership(std::string_view json) {
    const Json object = TRY(object_in(json));
    Members in(object);
    const std::string cluster = in.text("cluster");
    Membership membership{.cluster = {},
                          .cluster_name = in.text("name"),
                          .node = {in.number("node")},
                          .region = in.text("region"),
                          .seats = {}};
    TRY(in.finish());
    std::from_chars(cluster.data(), cluster.data() + cluster.size(), membership.cluster.value);
    const Json* const seats = object.find("seats");
    if (seats == nullptr || seats->items() == nullptr) {
        return fail(Errc::kInvalid, "seats: a list is needed");
    }
    for (const Json& each : *seats->items()) {
        Members seat(each);
        membership.seats.push_back({.node = {seat.number("node")},
                                    .replica = {seat.number("replica")},
                                    .endpoint = seat.text("endpoint")});
        TRY(seat.finish());
    }
    return membership;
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
                       "the secret is not the one of this cluster: cluster.secret_file of every "
                       "node must hold the same");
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
    co_return Membership{.cluster = cluster.id,
                         .cluster_name = cluster.name,
                         .node = answer.node,
                         .region = ask.region,
                         .seats = directory.addresses().seats()};
}

}  // namespace

http::HttpRoute join_route(control::DirectoryClient& directory, bool peers_speak_tls) {
    const auto answer = [&directory, peers_speak_tls](const HttpTurn& turn) -> Task<HttpReply> {
        auto ask = decode_join_ask(turn.request.body);
        if (!ask) {
            co_return http::http_problem(http::Problem::kMalformed, ask.error().detail);
        }
        if (ask->peers_speak_tls != peers_speak_tls) {
            const std::string why = peers_speak_tls
                                        ? "nodes of this cluster speak TLS; [tls] in the settings, "
                                          "with a certificate of its authority, would be right"
                                        : "nodes of this cluster speak no TLS; settings without "
                                          "[tls] would be right";
            co_return http::http_problem({Errc::kInvalid, why}, false);
        }
        const auto membership = co_await let_in(directory, *std::move(ask), turn.budget);
        co_return membership ? http::http_json(encode(*membership) + "\n")
                             : http::http_problem(membership.error(), false);
    };
    return {.method = "POST",
            .path = "/v1/cluster/join",
            .what = "Lets a new node in; nodes ask this by themselves.",
            .answer = answer,
            .body_bytes_max = kAskBytesMax};
}

Task<Result<Membership>> ask_to_join(world::World& world, std::vector<std::string> endpoints,
                                     JoinAsk ask, time::Budget budget) {
    base::Error last{Errc::kRetry, "nobody was asked"};
    std::string why;  // For this round: each endpoint, and what was wrong there.
    std::string told;
    time::MonoTime told_at{};
    for (std::size_t n = 0; !budget.spent(world.mono_now()); ++n) {
        const std::string& endpoint = endpoints[n % endpoints.size()];
        const time::Duration patience = std::min(kPatienceOfOne, budget.left(world.mono_now()));
        const auto said = co_await http_call(world,
                                             {.endpoint = endpoint,
                                              .method = "POST",
                                              .target = "/v1/cluster/join",
                                              .body = encode(ask),
                                              .is_json = true},
                                             time::Budget::starting(world.mono_now(), patience));
        if (said && said->status == 200) {
            co_return decode_membership(said->body);
        }
        if (said && said->status >= 400 && said->status < 500) {
            co_return fail(Errc::kInvalid,
                           endpoint + " does not let this node in: " + said->problem());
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
