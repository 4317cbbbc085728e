// Sessions move between the regions of an active keyspace.
//
//     sessions    a client that takes its token to another region finds its last write there
//     causal      a client that reads an effect finds its cause, in another partition
#include "workloads/support/merged_keyspace.h"

namespace distkv::workloads {

namespace {

class Causes final : public MergingApplication {
public:
    using MergingApplication::MergingApplication;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("hopper", hop(world));
        tasks.spawn("causes", follow_causes(world));
    }

private:
    Task<void> hop(World& world) {
        RespClient client(world);
        for (; !has_ended(); co_await pause(world, 600ms)) {
            if (!client.is_connected() || world.rng().below(20) == 0) {
                static_cast<void>(co_await enter(client, world.rng().next()));
                continue;
            }
            const std::string value = std::to_string(++hops_);
            std::vector<Words> requests{{"SADD", "hops", value}, {"SESSION"}};
            const Replies left = co_await ask(client, requests);
            if (!left[0] || !left[1] ||
                !co_await enter(client, world.rng().next(), "SESSION " + left[1]->text)) {
                continue;
            }
            requests = {
                {world.rng().below(2) == 0 || has_ended() ? "SISMEMBER" : "SREM", "hops", value}};
            if (const auto found = (co_await ask(client, requests)).back()) {
                count("hops between active regions");
                if (integer_of(*found) != 1) {
                    violate("a session misses its own write " + value);
                }
            }
        }
    }

    // Each new session reads the effect, then the cause. It then raises the cause, and perhaps
    // moves to another region before it writes that number as the effect.
    Task<void> follow_causes(World& world) {
        const std::string cause = key_on(0, "cause");
        const std::string effect = key_on(1, "effect");
        RespClient client(world);
        for (; !has_ended(); co_await pause(world, 300ms)) {
            if (!co_await enter(client, world.rng().next(), "CONSISTENCY causal")) {
                continue;
            }
            std::vector<Words> requests{
                {"GET", effect}, {"GET", cause}, {"INCR", cause}, {"SESSION"}};
            const Replies read = co_await ask(client, requests);
            count("causal reads of active keys", read[0] && read[1] ? 1 : 0);
            if (read[0] && read[1] && integer_of(*read[0]) > integer_of(*read[1])) {
                violate("a causal read shows an effect without its cause");
            }
            if (!read[2] || !read[3]) {
                continue;
            }
            if (world.rng().below(2) == 0 ||
                co_await enter(client, world.rng().next(), "SESSION " + read[3]->text)) {
                requests = {{"SET", effect, std::to_string(integer_of(*read[2]))}};
                static_cast<void>(co_await ask(client, requests));
            }
        }
    }

    std::uint64_t hops_ = 0;
};

}  // namespace

std::unique_ptr<Workload> make_causes(Testbed& bed) {
    return std::make_unique<Causes>(bed);
}

}  // namespace distkv::workloads
