// What the workloads of transactions share.
#pragma once

#include "workloads/support/application.h"

namespace distkv::workloads {

// Returns a key that begins with `name`. Keys of an odd and an even `side` are in different halves
// of the slots. So they are in different partitions, however many there are.
std::string key_on(std::uint64_t side, std::string_view name);

// Returns requests that run the commands atomically: a MULTI, or a script that declares all, one or
// none of its keys. The last reply has an item for each command. Each command has one key.
std::vector<Words> atomically(const std::vector<Words>& commands, base::Rng& rng);
std::vector<Words> in_multi(std::vector<Words> commands);

// A missing value counts as 0.
std::int64_t integer_of(const wire::RespValue& value);

class Transacting : public Application {
public:
    using Application::Application;

protected:
    // Pauses between two turns. After the healing it pauses longer, so that a run spends its time
    // on work that faults can strike.
    Task<void> rest(World& world, Duration longest) const;
    [[nodiscard]] bool is_healed() const {
        return bed_.planet.stage().now() > bed_.planet.heals_at();
    }

    // Connects to any server, unless the client is connected. Returns whether it is.
    Task<bool> stay_connected(World& world, RespClient& client, std::string level = "default");

    // Returns the last reply. No request of these workloads is at fault, so an error that blames
    // one is a violation.
    Task<Result<wire::RespValue>> ask_last(RespClient& client, std::vector<Words> requests);

    // Runs the commands between BEGIN, with those options, and COMMIT. The reply is like EXEC's.
    Task<Result<wire::RespValue>> begin_and_commit(RespClient& client, std::string_view options,
                                                   std::vector<Words> commands);

private:
    void expect_no_blame(const std::string& command, const Result<wire::RespValue>& reply);
};

}  // namespace distkv::workloads
