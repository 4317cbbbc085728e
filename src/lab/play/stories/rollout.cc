// A staged rollout. A catalogue begins in Virginia, and gains one region at a time while customers
// on all continents use it. A stage begins only when the gate of the one before has passed.
#include "play/crowd.h"
#include "play/stories/stories.h"

namespace distkv::play {
namespace {

constexpr const char* kCatalogue = "scenario-catalogue";
constexpr int kItems = 200;

Task<Result<void>> fill_catalogue(Director& director) {
    std::vector<Words> writes;
    for (int item = 0; item < kItems; ++item) {
        writes.push_back(words_of(fmt::format("SET item:{0} {0}", item)));
    }
    Client client(director, director.virginia, kCatalogue);
    const auto replies = co_await client.ask_all(std::move(writes));
    for (const Reply& reply : replies) {
        CO_TRY(reply);
    }
    co_return Result<void>();
}

Task<Result<void>> serves_all_items(Director& director, std::string region) {
    Client client(director, region, kCatalogue);
    for (int item = 0; item < kItems; ++item) {
        const Certified read =
            CO_TRY(co_await client.read("eventual", fmt::format("item:{}", item)));
        const bool is_right = read.region == region && read.value == std::to_string(item);
        CO_TRY(holds_if(is_right,
                        fmt::format("{} answers '{}' for item:{}", read.region, read.value, item)));
    }
    co_return Result<void>();
}

Task<Result<void>> pass_gate(Director& director, std::string region) {
    CO_TRY(co_await director.settle());
    director.check(co_await director.until([&] { return serves_all_items(director, region); }),
                   fmt::format("{} serves all {} items from its own copy", region, kItems));
    std::string reads;
    for (const std::string& from : director.regions) {
        Client client(director, from, kCatalogue);
        CO_TRY(co_await client.ask("PING"));  // The time to connect is not counted.
        const Certified read = CO_TRY(co_await client.read("eventual", "item:0"));
        reads += fmt::format("{} {} in {}", reads.empty() ? "" : ",", span_text(read.took), from);
    }
    director.note("A read takes" + reads);
    co_await director.world.sleep_for(3s);
    co_return holds_if(!director.has_failed(), "the rollout stops at this stage");
}

Task<Result<void>> change_catalogue(Director& director, std::string setting) {
    const std::string name = director.stage.name_of(kCatalogue);
    director.note(fmt::format("distkv keyspace set {} {}", name, setting));
    return director.admin.set(name, std::move(setting));
}

Task<Result<void>> drill(Director& director, Counters& sales) {
    director.act("The drill: can the catalogue do without its first region?");
    Crowd late_buyers(sales, {});
    co_await director.world.sleep_for(1s);
    CO_TRY(co_await director.cause({Fault::Kind::kKill, {director.virginia}}));
    Client tokyo(director, director.tokyo, kCatalogue);
    const auto can_write = [&]() -> Task<Result<void>> {
        CO_TRY(co_await tokyo.ask("SET drill done"));
        co_return Result<void>();
    };
    director.check(co_await director.until(can_write), "Tokyo writes without Virginia");
    co_await director.world.sleep_for(2s);
    CO_TRY(co_await director.heal());
    director.note("During the drill, " + to_string(co_await late_buyers.leave()));
    co_return Result<void>();
}

}  // namespace

Task<Result<void>> play_rollout(Director& director) {
    director.act("Stage 1: Virginia serves the world");
    CO_TRY(co_await director.create(kCatalogue, {"regions=" + director.virginia, "partitions=2"}));
    CO_TRY(co_await director.settle());
    CO_TRY(co_await fill_catalogue(director));
    Counters sales{director, kCatalogue, "sold"};
    Crowd buyers(sales, {});
    Crowd clerks(sales, {.clients = 1, .level = "strong"});
    CO_TRY(co_await pass_gate(director, director.virginia));

    director.act("Stage 2: Ireland gets a copy, and becomes the standby");
    const std::string two = "regions=" + director.virginia + "," + director.ireland;
    CO_TRY(co_await change_catalogue(director, two));
    CO_TRY(co_await pass_gate(director, director.ireland));
    director.act("Stage 3: Tokyo gets a copy");
    CO_TRY(co_await change_catalogue(director, two + "," + director.tokyo));
    CO_TRY(co_await pass_gate(director, director.tokyo));
    Tally tally = co_await buyers.leave();
    tally.add(co_await clerks.leave());
    director.check(tally.failed == 0, "During the rollout, " + to_string(tally), tally.problem);

    CO_TRY(co_await director.with_faults(drill(director, sales)));
    co_await sales.judge();
    co_return Result<void>();
}

}  // namespace distkv::play
