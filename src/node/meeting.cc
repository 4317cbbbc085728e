#include "node/meeting.h"

#include <charconv>
#include <utility>

#include "http/problem.h"
#include "node/http_call.h"
#include "wire/digest.h"
#include "wire/json.h"
#include "world/endpoint.h"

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

constexpr const char* kPath = "/v1/cluster/meet";
constexpr std::size_t kBodyBytesMax = std::size_t{64} << 10;
constexpr time::Duration kPatienceOfOne = 2s;
constexpr time::Duration kMeetAgainAfter = 1s;

// `said` is a string: many JSON readers keep only 53 bits of a number.
Json seats_json(const std::vector<control::Seat>& seats) {
    Json::Array all;
    for (const control::Seat& seat : seats) {
        all.emplace_back(Json::Object{{"node", seat.node.value},
                                      {"replica", seat.replica.value},
                                      {"endpoint", seat.endpoint},
                                      {"said", std::to_string(seat.said.word)}});
    }
    return all;
}

std::uint64_t number_or_zero(const Json& object, std::string_view name) {
    const Json* const found = object.find(name);
    std::uint64_t number = 0;
    if (found != nullptr && found->text() != nullptr) {
        const std::string& text = *found->text();
        std::from_chars(text.data(), text.data() + text.size(), number);
        return number;
    }
    return found == nullptr ? 0 : found->number().value_or(0);
}

std::string text_or_empty(const Json& object, std::string_view name) {
    const Json* const found = object.find(name);
    return found == nullptr || found->text() == nullptr ? "" : *found->text();
}

Result<std::vector<control::Seat>> seats_in(const Json& body) {
    const Json* const found = body.find("seats");
    if (found == nullptr || found->items() == nullptr ||
        found->items()->size() > control::kSeatsMax) {
        return fail(Errc::kInvalid, "seats: a list of up to " + std::to_string(control::kSeatsMax) +
                                        " nodes is needed");
    }
    std::vector<control::Seat> seats;
    for (const Json& each : *found->items()) {
        seats.push_back({.node = {number_or_zero(each, "node")},
                         .replica = {number_or_zero(each, "replica")},
                         .endpoint = text_or_empty(each, "endpoint"),
                         .said = {number_or_zero(each, "said")}});
        if (seats.back().node == base::NodeId{} || !world::parse_endpoint(seats.back().endpoint)) {
            return fail(Errc::kInvalid, "seats: each has a node, and an endpoint like \"host:1\"");
        }
    }
    return seats;
}

HttpReply meet(const Meeting& meeting, control::DirectoryClient& directory, const Json& body) {
    if (number_or_zero(body, "cluster") != meeting.cluster.value) {
        return http::http_problem(http::Problem::kMalformed,
                                  "this node belongs to another cluster");
    }
    if (!wire::same_digest(wire::digest_of(text_or_empty(body, "secret")),
                           wire::digest_of(meeting.secret))) {
        return http::http_problem(
            http::Problem::kMalformed,
            "the secret is not the one of this node: cluster.secret_file of every node must hold "
            "the same");
    }
    const auto seats = seats_in(body);
    if (!seats) {
        return http::http_problem(http::Problem::kMalformed, seats.error().detail);
    }
    directory.addresses().learn(*seats);
    return http::http_json(
        Json(Json::Object{{"seats", seats_json(directory.addresses().seats())}}).line() + "\n");
}

// Returns what went wrong; empty on success.
Task<std::string> ask(world::World& world, control::DirectoryClient& directory,
                      const Meeting& meeting, std::string endpoint) {
    const Json body = Json::Object{{"cluster", to_string(meeting.cluster)},
                                   {"secret", meeting.secret},
                                   {"seats", seats_json(directory.addresses().seats())}};
    const auto said = co_await http_call(world,
                                         {.endpoint = endpoint,
                                          .method = "POST",
                                          .target = kPath,
                                          .body = body.line(),
                                          .is_json = true},
                                         time::Budget::starting(world.mono_now(), kPatienceOfOne));
    if (!said || said->status != 200) {
        co_return said ? endpoint + ": " + said->problem() : said.error().detail;
    }
    const auto answer = wire::parse_json(said->body);
    const auto seats = answer ? seats_in(*answer)
                              : Result<std::vector<control::Seat>>(std::unexpected(answer.error()));
    if (!seats) {
        co_return endpoint + ": " + seats.error().detail;
    }
    directory.addresses().learn(*seats);
    co_return "";
}

}  // namespace

http::HttpRoute meet_route(Meeting meeting, control::DirectoryClient& directory) {
    return {
        .method = "POST",
        .path = kPath,
        .what = "Tells nodes that have moved where the others are; nodes ask this by themselves.",
        .answer = [meeting = std::move(meeting),
                   &directory](const HttpTurn& turn) -> Task<HttpReply> {
            const auto body = wire::parse_json(turn.request.body);
            co_return body ? meet(meeting, directory, *body)
                           : http::http_problem(http::Problem::kMalformed, body.error().detail);
        },
        .body_bytes_max = kBodyBytesMax};
}

Task<void> find_others(world::World& world, control::DirectoryClient& directory, Meeting meeting) {
    std::string told;
    while (!directory.is_fresh() && !meeting.endpoints.empty()) {
        std::string why;
        for (const std::string& endpoint : meeting.endpoints) {
            const std::string wrong = co_await ask(world, directory, meeting, endpoint);
            why += why.empty() || wrong.empty() ? wrong : "; " + wrong;
        }
        if (why != std::exchange(told, why) && !why.empty()) {
            world.log().warn("others_not_found", {{"why", why}});
        }
        co_await world.sleep_for(kMeetAgainAfter);
    }
}

}  // namespace distkv::node
