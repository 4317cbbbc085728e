// The planet on which a scenario is played: a simulated one (simulate.cc), that of `distkv dev`, or
// a real cluster. A scenario reaches it only as clients and operators do, over RESP and HTTP, and
// through faults. No fault separates the clients from a living node.
#pragma once

#include "admin/api/operation.h"
#include "admin/http_call.h"
#include "time/instant.h"
#include "world/world.h"

namespace distkv::play {

struct Server {
    std::string region;
    std::string resp;
    std::string http;
    NodeId node;
};

struct Fault {
    enum class Kind : std::uint8_t {
        kCut,       // The link between two regions, or all links of one.
        kSlow,      // Adds `by` to the round trip between two regions.
        kSkew,      // Sets the clocks of a region `by` ahead of the truth.
        kKill,      // All nodes of a region.
        kRevive,    // Starts them again, with their disks.
        kHeal,      // Ends all faults.
        kCrash,     // Kills one node until kHeal.
        kDiskFull,  // The disks of a region have no room until kHeal.
        kDiskHang,  // They finish no work until kHeal. The simulator must know when: after `by`.
    };
    Kind kind = Kind::kHeal;
    std::vector<std::string> regions = {};
    Duration by = {};
    std::size_t server = 0;  // For kCrash: an index into Stage::servers().
};
inline admin::Choices choices_of(Fault::Kind /*any*/) {
    static constexpr std::string_view kNames[] = {
        "cut", "slow", "skew", "kill", "revive", "heal", "crash", "disk-full", "disk-hang"};
    return kNames;
}

// One line of the time line. A check is `passed` or `failed`.
struct ScenarioLine {
    enum class Kind : std::uint8_t { kAct, kFault, kNote, kPassed, kFailed };
    std::uint64_t at_ms = 0;
    Kind kind = Kind::kNote;
    std::string text;
    admin::Fields fields() {
        return {{"at_ms", at_ms, "Since the run began."}, {"kind", kind}, {"text", text}};
    }
};
inline admin::Choices choices_of(ScenarioLine::Kind /*any*/) {
    static constexpr std::string_view kNames[] = {"act", "fault", "note", "passed", "failed"};
    return kNames;
}

class Stage {
public:
    virtual ~Stage() = default;

    // All clients run in this world, so one clock orders what they see.
    [[nodiscard]] virtual World& world() = 0;
    [[nodiscard]] virtual const std::vector<Server>& servers() const = 0;
    // Whether a person waits for each second that passes.
    [[nodiscard]] virtual bool takes_real_time() const = 0;

    virtual Task<Result<void>> cause(Fault fault) = 0;
    virtual void show(ScenarioLine line) = 0;

    // A real cluster overrides the rest. It has other users, so a run leaves nothing behind there.
    [[nodiscard]] virtual bool is_shared() const { return false; }
    [[nodiscard]] virtual bool has_faults() const { return true; }
    // Returns the stage's name for a keyspace of the story. Every request must use that one.
    virtual std::string name_of(const std::string& keyspace) { return keyspace; }
    // Whether the keyspace with that name on the stage may be dropped.
    [[nodiscard]] virtual bool owns(const std::string& name) const {
        return name.starts_with("scenario-");
    }
    // How clients and the operator get in. An empty command means that no login is needed.
    [[nodiscard]] virtual std::string resp_endpoint(const Server& server) const {
        return server.resp;
    }
    [[nodiscard]] virtual std::vector<std::string> login_command() const { return {}; }
    virtual Task<Result<admin::HttpCallResult>> call(admin::HttpQuestion question);
};

}  // namespace distkv::play
