// Split brain: Virginia is cut off and goes on selling, while Ireland takes over and sells too. The
// same happens in three keyspaces. docs/operate/orphans.md tells what each mode makes of it.

#include "admin/api/orphans.h"
#include "play/client.h"
#include "play/stories/stories.h"

namespace distkv::play {
namespace {

constexpr const char* kRisky = "scenario-async";
constexpr const char* kSafe = "scenario-semi-sync";
constexpr const char* kMerged = "scenario-active";
constexpr std::int64_t kSeats = 12;
constexpr Duration kTillWaits = 3s;  // For an answer that is not expected to come.

// What a till does. It charges the card if it can claim the order, and sells if the stock allows.
struct Till {
    bool charged = false;
    bool sold = false;
    bool counted = false;
};

Task<Till> work_till(Director& director, std::string region, const char* keyspace,
                     Duration patience) {
    Client client(director, region, keyspace);
    const std::vector<Reply> replies = co_await client.ask_all(
        {words_of("SET {till}order " + region + " NX"), words_of("DECR {till}stock"),
         words_of(region == director.virginia ? "INCRBY {till}visits 7"
                                              : "INCRBY {till}visits 20")},
        patience);
    const Till till{.charged = replies[0] && replies[0]->text == "OK",
                    .sold = replies[1] && replies[1]->integer >= 0,
                    .counted = replies[2].has_value()};
    director.note(fmt::format("{}: the till in {} {}, {}, and {}", keyspace, region,
                              till.charged ? "charges the card" : "charges nothing",
                              till.sold ? "sells the last item" : "sells nothing",
                              till.counted ? "counts its visitors" : "cannot count"));
    co_return till;
}

Task<Result<Till>> work_at_new_home(Director& director, const char* keyspace) {
    Client client(director, director.ireland, keyspace);
    CO_TRY(co_await director.until([&]() -> Task<Result<void>> {
        const Certified read = CO_TRY(co_await client.read("strong", "{till}stock"));
        co_return holds_if(read.region != director.virginia, "the home has not moved");
    }));
    co_return co_await work_till(director, director.ireland, keyspace, kPatience);
}

// Sells until it is refused. Returns how many.
Task<std::int64_t> sell_seats(Director& director, std::string region, Between& sold) {
    Client client(director, region, kMerged);
    const std::int64_t before = sold.least;
    for (std::int64_t tries = 0; tries <= kSeats && sold.least == before + tries; ++tries) {
        sold.count(co_await client.ask("BCOUNTER DECRBY seats 1", kTillWaits));
    }
    director.note(fmt::format("{}: {} sells {} of the {} seats of an escrow counter", kMerged,
                              region, sold.least - before, kSeats));
    co_return sold.least - before;
}

Task<Result<void>> stock_the_shelves(Director& director) {
    CO_TRY(co_await director.create(kSafe, {"home=" + director.virginia}));
    CO_TRY(co_await director.create(
        kRisky, {"home=" + director.virginia, "acknowledge=async", "failover=always"}));
    CO_TRY(co_await director.create(kMerged, {"mode=active"}));
    CO_TRY(co_await director.settle());
    for (const char* keyspace : {kSafe, kRisky, kMerged}) {
        Client client(director, director.virginia, keyspace);
        CO_TRY(co_await client.ask("INCR {till}stock"));
        CO_TRY(co_await client.ask("INCRBY {till}visits 100"));
        CO_TRY(co_await until_all_agree(director, keyspace, "GET {till}visits", Between{100}));
    }
    Client client(director, director.virginia, kMerged);
    CO_TRY(co_await client.ask(fmt::format("BCOUNTER INCRBY seats {}", kSeats)));
    // Each region gets a third of the rights, and may sell half of those without asking.
    co_return co_await until_all_agree(
        director, kMerged, "BCOUNTER RIGHTS seats", [](const wire::RespValue& rights) {
            const auto alone = std::ranges::find(rights.items, "alone", &wire::RespValue::text);
            return rights.items.end() - alone >= 2 && alone[1].integer > 0;
        });
}

// Waits until every region has these values of order, stock and visits.
Task<Result<void>> until_books_show(Director& director, const char* keyspace, std::string order,
                                    Between stock, Between visits) {
    return until_all_agree(director, keyspace, "MGET {till}order {till}stock {till}visits",
                           [=](const wire::RespValue& books) {
                               return books.items.size() == 3 && books.items[0].text == order &&
                                      stock(books.items[1]) && visits(books.items[2]);
                           });
}

Task<Result<void>> repair_async(Director& director) {
    const std::string name = director.stage.name_of(kRisky);
    const auto has_open = [&](std::uint64_t wanted) -> Task<Result<void>> {
        const auto list = CO_TRY(co_await director.admin.ask(admin::kListOrphans, {name}));
        co_return holds_if(list.open == wanted, fmt::format("{} orphans are open", list.open));
    };
    director.check(co_await director.until([&] { return has_open(3); }),
                   fmt::format("{}: the three lost writes are listed as orphans", kRisky));
    for (const char* rule : {"sum", "first-write"}) {
        director.note(fmt::format("distkv orphans resolve --keyspace {} --rule {}", name, rule));
        CO_TRY(
            co_await director.admin.ask(admin::kResolveOrphans, {.keyspace = name, .rule = rule}));
    }
    CO_TRY(co_await director.until([&] { return has_open(0); }));
    director.check(
        co_await until_books_show(director, kRisky, director.virginia, {-1}, {127}),
        fmt::format("{}: the first charge stands, a stock of -1 shows the oversold item, "
                    "and all 127 visitors count",
                    kRisky));
    co_return Result<void>();
}

Task<Result<void>> sell_without_a_split(Director& director) {
    director.act("The same customers come to Virginia, and then to Ireland");
    for (const char* keyspace : {kSafe, kRisky}) {
        const Till first = co_await work_till(director, director.virginia, keyspace, kPatience);
        const Till second = co_await work_till(director, director.ireland, keyspace, kPatience);
        director.check(
            first.charged && first.sold && second.counted && !second.charged && !second.sold,
            fmt::format("{}: the card is charged once, and the item is sold once", keyspace));
    }
    co_return Result<void>();
}

}  // namespace

Task<Result<void>> play_split_brain(Director& director) {
    CO_TRY(co_await stock_the_shelves(director));
    if (!director.stage.has_faults()) {
        co_return co_await sell_without_a_split(director);
    }
    director.act("Virginia is cut off, and does not know it yet");
    CO_TRY(co_await director.cause({Fault::Kind::kCut, {director.virginia}}));
    const Till risky_old = co_await work_till(director, director.virginia, kRisky, kPatience);
    static_cast<void>(co_await work_till(director, director.virginia, kMerged, kPatience));
    const Till safe_old = co_await work_till(director, director.virginia, kSafe, kTillWaits);
    Between seats;
    const std::int64_t in_virginia = co_await sell_seats(director, director.virginia, seats);

    director.act("The other side takes over, and the same customers come to Ireland");
    const Till safe_new = CO_TRY(co_await work_at_new_home(director, kSafe));
    const Till risky_new = CO_TRY(co_await work_at_new_home(director, kRisky));
    static_cast<void>(co_await work_till(director, director.ireland, kMerged, kPatience));
    const std::int64_t in_ireland = co_await sell_seats(director, director.ireland, seats);
    director.check(!safe_old.charged && !safe_old.sold && safe_new.charged && safe_new.sold,
                   fmt::format("{}: the card is charged once, and the item is sold once", kSafe));
    director.check(risky_old.charged && risky_old.sold && risky_new.charged && risky_new.sold,
                   fmt::format("{}: both happen twice, as failover=always allows", kRisky));
    director.check(in_virginia > 0 && in_ireland > 0 && seats.least <= kSeats,
                   fmt::format("{}: both sides sell seats, and together not too many", kMerged));

    director.act("Virginia returns");
    CO_TRY(co_await director.heal());
    // Virginia's till heard nothing, so its commands may still run at the new home.
    director.check(
        co_await until_books_show(director, kSafe, director.ireland, {-1, 0}, {120, 127}),
        fmt::format("{}: every region has Ireland's charge, sale and visitors", kSafe));
    CO_TRY(co_await repair_async(director));
    director.check(co_await until_books_show(director, kMerged, director.ireland, {-1}, {127}),
                   fmt::format("{}: the counters merge by themselves, to a stock of -1 and 127 "
                               "visitors; the last charge stands",
                               kMerged));
    const Between left{kSeats - seats.most, kSeats - seats.least};
    director.check(co_await until_all_agree(director, kMerged, "BCOUNTER GET seats", left),
                   fmt::format("{}: every region has the seats that were not sold", kMerged));
    co_return Result<void>();
}

}  // namespace distkv::play
