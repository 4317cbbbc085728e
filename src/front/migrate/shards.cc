#include "migrate/shards.h"

#include "admin/http_call.h"
#include "base/digits.h"
#include "commands/words.h"
#include "model/slot.h"

namespace distkv::migrate {

namespace {

// The columns of CLUSTER NODES.
constexpr std::size_t kAddressColumn = 1;
constexpr std::size_t kEpochColumn = 6;
constexpr std::size_t kFirstSlotsColumn = 8;

std::unexpected<Error> resharded(const std::string& sign) {
    return fail(Errc::kInvalid,
                sign + ". An import cannot follow a resharding; let that end first");
}

// The address is "ip:port@bus", perhaps with ",hostname". A certificate is for the hostname. A node
// that has met no other does not know its ip.
Server server_at(ByteView address, Server asked) {
    const Words parts = split_at(address, ',');
    const ByteView place = address.substr(0, address.find('@'));
    const std::size_t colon = std::min(place.rfind(':'), place.size());
    const bool has_tls = asked.endpoint.starts_with(admin::kTlsScheme);
    const ByteView host =
        has_tls && parts.size() > 1 && !parts[1].empty() ? parts[1] : place.substr(0, colon);
    if (!host.empty()) {
        asked.endpoint = fmt::format("{}{}{}", has_tls ? admin::kTlsScheme : "",
                                     host.contains(':') ? "[" + Bytes(host) + "]" : Bytes(host),
                                     place.substr(colon));
    }
    return asked;
}

Result<void> check_same_masters(const Masters& one, const Masters& other) {
    const auto is_same = [](const Master& a, const Master& b) {
        return a.name == b.name && a.slots == b.slots;
    };
    return std::ranges::equal(one, other, is_same)
               ? Result<void>()
               : fail(Errc::kRetry, "the masters of the source are changing, as in a failover");
}

}  // namespace

Result<void> Master::check_holds(ByteView key) const {
    const std::uint64_t slot = model::slot_of(key).value;
    return slots[slot] ? Result<void>()
                       : resharded(fmt::format("{} has key {}, though slot {} was another shard's",
                                               server.endpoint, commands::in_quotes(key), slot));
}

Result<Masters> masters_in(ByteView nodes, const Server& asked) {
    Masters masters;
    for (const Bytes& line : split_at(nodes, '\n')) {
        const Words words = split_at(line, ' ');
        for (std::size_t at = kFirstSlotsColumn; at < words.size(); ++at) {
            const Words ends = split_at(words[at], '-');  // "7", "7-9", "[7->-id]" or "[7-<-id]".
            if (words[at].starts_with('[')) {
                return resharded("slot " + ends[0].substr(1) + " of the source is migrating");
            }
            const auto first = base::to_number<std::uint16_t>(ends.empty() ? "" : ends.front());
            const auto last = base::to_number<std::uint16_t>(ends.empty() ? "" : ends.back());
            if (!first || !last || *first > *last || *last >= model::kSlots) {
                return fail(Errc::kCorrupt, "the source does not list its nodes as Redis does");
            }
            if (at == kFirstSlotsColumn) {
                masters.push_back({server_at(words[kAddressColumn], asked),
                                   words[0] + " " + words[kEpochColumn]});
            }
            for (std::size_t slot = *first; slot <= *last; ++slot) {
                masters.back().slots.set(slot);
            }
        }
    }
    Masters sorted;
    for (std::size_t slot = 0; slot < model::kSlots; ++slot) {
        const auto has_it = [slot](const Master& each) { return each.slots[slot]; };
        if (std::ranges::count_if(masters, has_it) != 1) {
            return fail(Errc::kRetry, "slot {} of the source needs one master", slot);
        }
        if (std::ranges::none_of(sorted, has_it)) {
            sorted.push_back(*std::ranges::find_if(masters, has_it));
        }
    }
    return sorted;
}

Result<void> check_same_slots(const Masters& before, const Masters& now) {
    return std::ranges::equal(before, now, {}, &Master::slots, &Master::slots)
               ? Result<void>()
               : resharded("slots of the source have moved to another shard");
}

// Each master is asked too: only it tells of its migrating slots, and `any` may be out of date.
Task<Result<Shards>> Shards::open(World& world, Server any, std::uint64_t database) {
    Shards shards;
    Source first = CO_TRY(co_await Source::open(world, any, database));
    if (!first.facts().is_shard) {
        shards.masters.push_back({std::move(any)});
        shards.masters[0].slots.set();
        shards.sources.push_back(std::move(first));
        co_return shards;
    }
    const Bytes nodes = CO_TRY(co_await first.nodes());
    shards.masters = CO_TRY(masters_in(nodes, any));
    for (const Master& master : shards.masters) {
        Source source = CO_TRY(co_await Source::open(world, master.server, database));
        const Bytes its_nodes = CO_TRY(co_await source.nodes());
        CO_TRY(check_same_masters(shards.masters, CO_TRY(masters_in(its_nodes, any))));
        shards.sources.push_back(std::move(source));
    }
    co_return shards;
}

std::size_t Shards::index_of(ByteView key) const {
    const std::uint64_t slot = model::slot_of(key).value;
    return std::ranges::find_if(masters, [slot](const Master& each) { return each.slots[slot]; }) -
           masters.begin();
}

std::vector<Words> Shards::split(Words keys) const {
    std::vector<Words> parts(size());
    for (Bytes& key : keys) {
        parts[index_of(key)].push_back(std::move(key));
    }
    return parts;
}

std::uint64_t Shards::keys_in(std::uint64_t database) const {
    std::uint64_t keys = 0;
    for (const Source& each : sources) {
        keys += each.facts().keys_in(database);
    }
    return keys;
}

Task<Result<std::vector<std::uint64_t>>> Shards::offsets() {
    std::vector<std::uint64_t> all;
    for (Source& each : sources) {
        all.push_back(CO_TRY(co_await each.offset()));
    }
    co_return all;
}

Task<Result<Words>> Shards::libraries() {
    std::set<Bytes> all;
    for (Source& each : sources) {
        const Words its = CO_TRY(co_await each.libraries());
        all.insert(its.begin(), its.end());
    }
    co_return Words(all.begin(), all.end());
}

Task<Result<void>> Shards::check_unchanged(World& world) const {
    if (!sources[0].facts().is_shard) {
        co_return Result<void>();
    }
    const Shards now = CO_TRY(co_await open(world, masters[0].server, 0));
    CO_TRY(check_same_slots(masters, now.masters));
    co_return check_same_masters(masters, now.masters);
}

}  // namespace distkv::migrate
