// examples/auction: bidders raise the price of a lot, and an auctioneer closes it after some bids.
//
// - The winner has made that bid, and was not told that it had failed.
// - Every other bid that was accepted is lower, and none that was outbid is higher.
// - Every close names the same winner. In the end the copy of each region shows it too.

#include "model/slot.h"
#include "workloads/support/example.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr std::uint64_t kBiddersPerMachine = 3;
constexpr std::uint64_t kBidsPerLot = 4;

constexpr const char* kBidScript = R"(
local price, closed = unpack(redis.call('hmget', KEYS[1], 'price', 'closed'))
if closed then return 'closed' end
if tonumber(ARGV[2]) <= tonumber(price or 0) then return 'outbid' end
redis.call('hset', KEYS[1], 'bidder', ARGV[1], 'price', ARGV[2])
return 'accepted')";

constexpr const char* kCloseScript = R"(
redis.call('hset', KEYS[1], 'closed', 1)
return redis.call('hmget', KEYS[1], 'price', 'bidder'))";

class Auction final : public Example {
public:
    explicit Auction(Testbed& bed) : Example(bed, "auction") {}

    void start_on_client(world::Scope& tasks, World& world) override {
        for (std::uint64_t i = 0; i < kBiddersPerMachine; ++i) {
            tasks.spawn("bidder", bid(world));
        }
        tasks.spawn("auctioneer", close_lots(world));
        for (std::uint64_t server = 0; server < bed_.layout.endpoints.size(); ++server) {
            tasks.spawn("spectator", look_at_end(world, server));
        }
    }

private:
    struct Bid {
        std::int64_t price = 0;
        std::string answer = {};  // Empty while it is unknown.
    };
    struct Winner {
        std::int64_t price = 0;
        std::string bidder;
    };
    struct Lot {
        std::map<std::string, Bid> bids;  // Each bid has a bidder's name of its own.
        std::uint64_t accepted = 0;
        bool is_closing = false;
        std::optional<Winner> winner;
    };

    static std::string name_of(std::size_t lot) { return fmt::format("lot:{}", lot); }
    static Words look(std::size_t lot) {
        return split(fmt::format("WITH eventual HMGET {} price bidder closed", name_of(lot)));
    }

    Task<void> bid(World& world) {
        Caller bidder{.world = world, .level = "default"};
        for (std::size_t number = sold_;; co_await rest(world, 500ms)) {
            const RespValue seen = co_await insist(bidder, look(number));
            Lot& lot = lots_[number];
            const std::string name = fmt::format("bidder-{}", lot.bids.size());
            Bid& bid = lot.bids[name];
            bid.price = integer_of(seen.items.at(0)) + world.rng().between(1, 100);
            const std::string key = name_of(number);
            const Words command{
                "IDEMPOTENT", fmt::format("{{{}}}{}", key, name), "EVAL", kBidScript, "1", key,
                name,         std::to_string(bid.price)};
            bid.answer = (co_await insist(bidder, command)).text;
            lot.accepted += bid.answer == "accepted" ? 1 : 0;
            if (bid.answer == "closed" && !lot.is_closing) {
                breaks(key + " refuses a bid before its close");
            }
            number += bid.answer == "closed" ? 1 : 0;
        }
    }

    Task<void> close_lots(World& world) {
        Caller auctioneer{.world = world, .level = "default"};
        for (;; co_await pause(world, 300ms)) {
            if (const std::size_t number = sold_; lots_[number].accepted >= kBidsPerLot) {
                lots_[number].is_closing = true;
                const Words close{"EVAL", kCloseScript, "1", name_of(number)};
                note_winner(number, co_await insist(auctioneer, close));
                sold_ = std::max(sold_, number + 1);
            }
        }
    }

    void note_winner(std::size_t number, const RespValue& said) {
        const Winner shown{integer_of(said.items.at(0)), said.items.at(1).text};
        std::optional<Winner>& winner = lots_[number].winner;
        if (winner && (winner->price != shown.price || winner->bidder != shown.bidder)) {
            breaks(fmt::format("{} has two winners: {} for {}, and {} for {}", name_of(number),
                               winner->bidder, winner->price, shown.bidder, shown.price));
        }
        winner = shown;
    }

    // An eventual read does not wait for the standby. So a home that is cut off shows a close that
    // it never acknowledges, while its successor accepts a higher bid. The former home shows that
    // close until the successor has sent it a copy, and for ever if the successor dies first.
    [[nodiscard]] bool is_close_of_former_home(std::uint64_t server, std::size_t lot,
                                               const RespValue& shown) const {
        if (integer_of(shown.items.at(0)) == lots_.at(lot).winner->price) {
            return false;
        }
        const auto awaits_its_new_home = [slot = model::slot_of(name_of(lot))](const auto& at) {
            const partition::Record& record = at.second->now();
            return record.state.keyspace == kDefaultKeyspace && record.state.holds(slot) &&
                   !record.state.is_home() && record.followed.source != record.state.follows;
        };
        return std::ranges::any_of(bed_.reactors, [&](const auto& at) {
            return bed_.layout.regions.at(at.first.node) == bed_.layout.regions.at({server + 1}) &&
                   std::ranges::any_of(at.second->store.machines(), awaits_its_new_home);
        });
    }

    // Asks one server until its nearest copy shows all sold lots as closed.
    Task<void> look_at_end(World& world, std::uint64_t server) {
        co_await until_settled(world);
        std::vector<Words> looks;
        for (std::size_t number = 0; number < sold_; ++number) {
            looks.push_back(look(number));
        }
        RespClient client(world);
        for (std::size_t closed = 0; closed < looks.size(); co_await pause(world, 500ms)) {
            if (!co_await connect(client, server)) {
                continue;
            }
            const Replies seen = co_await ask(client, looks, 2s);
            for (; closed < seen.size() && seen[closed] && seen[closed]->items.at(2).text == "1" &&
                   !is_close_of_former_home(server, closed, *seen[closed]);
                 ++closed) {
                note_winner(closed, *seen[closed]);
            }
        }
        agreeing_.insert(bed_.layout.regions.at({server + 1}));
    }

    void check_bids(const std::string& name, const Lot& lot, const Winner& winner) {
        const auto won = lot.bids.find(winner.bidder);
        if (won == lot.bids.end() || won->second.price != winner.price) {
            breaks(fmt::format("{} is sold for {}, a bid that was never made", name, winner.price));
        } else if (!won->second.answer.empty() && won->second.answer != "accepted") {
            breaks(fmt::format("the winner of {} was told '{}'", name, won->second.answer));
        }
        for (const auto& [bidder, bid] : lot.bids) {
            if ((bid.answer == "accepted" && bidder != winner.bidder &&
                 bid.price >= winner.price) ||
                (bid.answer == "outbid" && bid.price > winner.price)) {
                breaks(fmt::format("{} is sold for {}, but a bid of {} was {}", name, winner.price,
                                   bid.price, bid.answer));
            }
        }
        count("lots checked");
    }

    void check_at_end(bool all_healed) override {
        for (const auto& [number, lot] : lots_) {
            if (lot.winner) {
                check_bids(name_of(number), lot, *lot.winner);
            }
        }
        for (const auto& [node, region] : bed_.layout.regions) {
            if (all_healed && !agreeing_.contains(region)) {
                breaks(fmt::format("{} does not show all winners in the end", region));
            }
        }
    }

    std::map<std::size_t, Lot> lots_;
    std::size_t sold_ = 0;            // The lots before this one have a winner.
    std::set<std::string> agreeing_;  // Regions.
};

}  // namespace

std::unique_ptr<Workload> make_auction(Testbed& bed) {
    return std::make_unique<Auction>(bed);
}

}  // namespace distkv::workloads
