// What the RESP connections of a reactor share: scripts, subscribers, blocked clients, statistics.
#pragma once

#include "resp/events/channels.h"
#include "resp/events/departure.h"
#include "resp/events/tracking.h"
#include "resp/events/waiters.h"
#include "resp/pause.h"
#include "resp/scripting.h"
#include "resp/sequences.h"
#include "resp/statistics.h"
#include "service/sagas.h"
#include "service/service.h"
#include "wire/resp/resp_writer.h"

namespace distkv::resp {

class RespSession;

// The RESP connections of a reactor, on both ports. Each adds and removes itself.
struct RespSessions {
    std::map<std::uint64_t, RespSession*> by_id;
    std::set<std::uint64_t> monitors;  // Of all reactors.
    World& world;
    world::Tally ids = world.shared_tally("client ids");

    // Ids ascend in the whole node, and name their reactors.
    std::uint64_t new_id() { return ids.add(1) * world.reactor_count() + world.reactor().value; }
    [[nodiscard]] base::ReactorId reactor_of(std::uint64_t id) const {
        return {id % world.reactor_count()};
    }

    // Returns null if it has closed. The pointer is valid until the caller waits.
    [[nodiscard]] RespSession* find(std::uint64_t id) const {
        const auto found = by_id.find(id);
        return found == by_id.end() ? nullptr : found->second;
    }
};

class RespService : public service::Service {
public:
    RespService(World& world, service::Cluster& cluster, Duration timeout = time::kDefaultTimeout);

    [[nodiscard]] Departure& departure() { return departure_; }
    [[nodiscard]] lua::Interpreter& interpreter() { return interpreter_; }  // It only checks code.
    [[nodiscard]] ScriptCache& scripts() { return scripts_; }
    // Follows this node's copy of the settings. The result is valid until the caller waits.
    [[nodiscard]] const Libraries& libraries() {
        libraries_.follow(cluster().settings(), interpreter_, world());
        return libraries_;
    }
    [[nodiscard]] RespSessions& sessions() { return sessions_; }
    [[nodiscard]] service::Sagas& sagas() { return sagas_; }
    [[nodiscard]] Waiters& waiters() { return waiters_; }
    [[nodiscard]] Channels& channels() { return channels_; }
    [[nodiscard]] Tracking& tracking() { return tracking_; }
    [[nodiscard]] Sequences& sequences() { return sequences_; }
    [[nodiscard]] Statistics& statistics() { return statistics_; }
    [[nodiscard]] Pause& pause() { return pause_; }

    [[nodiscard]] world::Counterparts<RespService>& reactors() { return reactors_; }
    // Runs `work(RespService&)` on all reactors. The client's reply waits for that.
    void tell_all(Connection& client, const auto& work) {
        reactors_.tell_all(work);
        client.has_told_reactors = !reactors_.is_alone();
    }
    Task<void> await_reactors();

    void count_errors(const wire::RespWriter& out, const Command* command = nullptr) {
        if (command != nullptr && out.errors() > 0) {
            ++statistics_.calls_of(*command).failed;
        }
        for (const Bytes& code : out.error_codes()) {
            ++counters().errors;
            counters().sold_out += code == "SOLDOUT" ? 1 : 0;
            counters().wrong_versions += code == "WRONGVERSION" ? 1 : 0;
            counters().failed_reducers += code == "REDUCER" ? 1 : 0;
            statistics_.count_error(code);
        }
    }

private:
    Departure departure_;
    lua::Interpreter interpreter_;
    ScriptCache scripts_;
    Libraries libraries_;
    RespSessions sessions_{.world = world()};
    service::Sagas sagas_{world(), cluster(), users()};
    Waiters waiters_;
    Channels channels_;
    Tracking tracking_;
    Sequences sequences_{*this};
    Statistics statistics_{world()};
    Pause pause_{world()};
    world::Counterparts<RespService> reactors_{world(), *this};
};

}  // namespace distkv::resp
