#include "node/joining/meeting.h"

#include "admin/api/operation.h"
#include "node/secrets/keeper.h"
#include "wire/crypto.h"
#include "world/stream.h"

namespace distkv::node {

namespace {

constexpr Duration kMeetTimeout = 2s;
constexpr Duration kMeetAgainAfter = 1s;

struct MeetRequest {
    std::string cluster;
    std::string secret;
    std::vector<SeatInfo> seats;
    admin::Fields fields() { return {{"cluster", cluster}, {"secret", secret}, {"seats", seats}}; }
};
struct MeetAnswer {
    std::vector<SeatInfo> seats;
    admin::Fields fields() { return {{"seats", seats}}; }
};
constexpr admin::Operation<MeetRequest, MeetAnswer> kMeet{
    {"meetNodes", "POST", "/v1/cluster/meet", admin::Permission::kNode,
     "Exchanges the addresses of nodes after they have moved. Only nodes call this.", "",
     std::size_t{64} << 10}};

Task<Result<void>> meet_at(const SecretsKeeper& keeper, const Meeting& meeting,
                           std::string endpoint) {
    World& world = keeper.parts().world;
    control::DirectoryClient& directory = keeper.parts().directory;
    const MeetRequest request{to_string(meeting.cluster), keeper.secret(),
                              seat_infos(directory.addresses().seats())};
    const admin::HttpCallResult said = CO_TRY(co_await admin::http_call(
        world, admin::question_for(kMeet, request, endpoint), world.budget(kMeetTimeout)));
    const auto answer = admin::answer_in(kMeet, said);
    const auto seats = answer ? seats_of(answer->seats) : std::unexpected(answer.error());
    if (!seats) {
        co_return fail(seats.error().code, endpoint + ": " + seats.error().detail);
    }
    directory.addresses().learn(*seats);
    co_return Result<void>();
}

}  // namespace

std::vector<SeatInfo> seat_infos(const std::vector<control::Seat>& seats) {
    std::vector<SeatInfo> infos;
    for (const control::Seat& seat : seats) {
        infos.push_back(
            {seat.node, seat.replica, seat.endpoint,
             seat.said == Hlc{} ? std::nullopt : std::optional(std::to_string(seat.said.word))});
    }
    return infos;
}

Result<std::vector<control::Seat>> seats_of(const std::vector<SeatInfo>& infos) {
    if (infos.size() > control::kSeatsMax) {
        return fail(Errc::kInvalid, "seats: at most {} are allowed", control::kSeatsMax);
    }
    std::vector<control::Seat> seats;
    for (const SeatInfo& info : infos) {
        if (info.node == NodeId{} || !world::parse_endpoint(info.endpoint)) {
            return fail(Errc::kInvalid,
                        "seats: each needs a node, and an endpoint like \"host:1\"");
        }
        const auto said = TRY(admin::from_json<std::uint64_t>(info.said.value_or("0")));
        seats.push_back({info.node, info.replica, info.endpoint, {said}});
    }
    return seats;
}

http::HttpRoute meet_route(Meeting meeting, const SecretsKeeper& keeper) {
    control::DirectoryClient& directory = keeper.parts().directory;
    const auto meet = [&directory, &keeper](const Meeting& ours, const MeetRequest& request,
                                            admin::Call&) -> Task<Result<MeetAnswer>> {
        if (request.cluster != to_string(ours.cluster)) {
            co_return fail(Errc::kInvalid, "this node belongs to another cluster");
        }
        if (!wire::same_digest(wire::digest_of(request.secret), wire::digest_of(keeper.secret()))) {
            co_return fail(Errc::kInvalid,
                           "wrong secret; the file `secret` must be the same in the data "
                           "directories of all nodes");
        }
        const std::vector<control::Seat> seats = CO_TRY(seats_of(request.seats));
        directory.addresses().learn(seats);
        co_return MeetAnswer{seat_infos(directory.addresses().seats())};
    };
    return admin::route(kMeet, std::move(meeting), meet);
}

Task<void> find_others(const SecretsKeeper& keeper, Meeting meeting) {
    World& world = keeper.parts().world;
    std::string told;
    while (!keeper.parts().directory.is_fresh() && !meeting.endpoints.empty()) {
        std::string why;
        for (const std::string& endpoint : meeting.endpoints) {
            if (const auto met = co_await meet_at(keeper, meeting, endpoint); !met) {
                why += (why.empty() ? "" : "; ") + met.error().detail;
            }
        }
        if (why != std::exchange(told, why) && !why.empty()) {
            world.log().warn("others_not_found", {{"why", why}});
        }
        co_await world.sleep_for(kMeetAgainAfter);
    }
}

}  // namespace distkv::node
