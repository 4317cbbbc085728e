#include "migrate/source.h"

#include "admin/http_call.h"
#include "commands/words.h"
#include "migrate/rdb/reader.h"
#include "model/slot.h"

namespace distkv::migrate {
namespace {

constexpr std::size_t kDumpChunkBytes = std::size_t{256} << 10;
constexpr std::uint64_t kFirstWithAbsoluteTimes = 7;

std::unexpected<Error> odd_reply(const std::string& command) {
    return fail(Errc::kCorrupt, "the source does not answer " + command + " as Redis does");
}

std::optional<std::uint64_t> number_after(ByteView text, ByteView name) {
    const std::size_t found = text.find(name);
    if (found == ByteView::npos) {
        return std::nullopt;
    }
    text.remove_prefix(found + name.size());
    return base::to_number<std::uint64_t>(text.substr(0, text.find_first_not_of("0123456789")));
}

SourceFacts facts_in(ByteView info) {
    SourceFacts facts{
        .has_absolute_times = number_after(info, "redis_version:") >= kFirstWithAbsoluteTimes,
        .is_shard = number_after(info, "cluster_enabled:") == 1U,
        .is_cut_off = info.contains("master_link_status:down")};
    for (const Bytes& line : split_at(info, '\n')) {
        if (line.starts_with("db") && number_after(line, "db") && line.contains(":keys=")) {
            facts.keys[*number_after(line, "db")] = number_after(line, ":keys=").value_or(0);
        }
    }
    return facts;
}

Task<Result<void>> read_dump(Link& link, std::uint64_t bytes, RdbReader reader,
                             const Source::Sink& sink) {
    while (bytes > 0 && !reader.is_done()) {
        const Bytes chunk = CO_TRY(co_await link.some(std::min(bytes, kDumpChunkBytes)));
        bytes -= chunk.size();
        reader.feed(chunk);
        while (std::optional<model::Change> change = CO_TRY(reader.next())) {
            CO_TRY(co_await sink(*std::move(change)));
        }
    }
    if (bytes > 0 || !reader.is_done()) {
        co_return odd_reply("DUMP");
    }
    co_return Result<void>();  // The end of its line is an empty line.
}

}  // namespace

Words split_at(ByteView text, char separator) {
    Words words;
    for (const auto word : std::views::split(text, separator)) {
        words.emplace_back(word.begin(), word.end());
    }
    return words;
}

Task<Result<Source>> Source::open(World& world, Server server, std::uint64_t database) {
    Source source(CO_TRY(co_await Link::open(world, std::move(server))));
    const Words info = CO_TRY(co_await source.link_.ask({"INFO"}));
    source.facts_ = facts_in(info.empty() ? ByteView() : info.front());
    if (database != 0) {
        static_cast<void>(CO_TRY(co_await source.link_.ask({"SELECT", std::to_string(database)})));
    }
    co_return source;
}

Task<Result<std::uint64_t>> Source::offset() {
    const Words info = CO_TRY(co_await link_.ask({"INFO", "replication"}));
    const auto offset = info.empty() ? std::nullopt : number_after(info[0], "master_repl_offset:");
    co_return offset ? Result<std::uint64_t>(*offset) : odd_reply("INFO");
}

Task<Result<std::uint64_t>> Source::now_ms() {
    const Words time = CO_TRY(co_await link_.ask({"TIME"}));
    if (time.size() != 2) {
        co_return odd_reply("TIME");
    }
    co_return (number_after(time[0], "").value_or(0) * 1000) +
        (number_after(time[1], "").value_or(0) / 1000);
}

Task<Result<Words>> Source::libraries() {
    Words codes;
    if (facts_.has_absolute_times) {  // Functions also came with Redis 7.
        const Words all = CO_TRY(co_await link_.ask({"FUNCTION", "LIST", "WITHCODE"}));
        for (std::size_t i = 1; i < all.size(); ++i) {
            if (all[i - 1] == "library_code" && all[i].starts_with("#!")) {
                codes.push_back(all[i]);
            }
        }
    }
    co_return codes;
}

Task<Result<Bytes>> Source::nodes() {
    const Words text = CO_TRY(co_await link_.ask({"CLUSTER", "NODES"}));
    co_return text.empty() ? odd_reply("CLUSTER NODES") : Result<Bytes>(text[0]);
}

Task<Result<Source::Page>> Source::scan(Bytes cursor) {
    Words all = CO_TRY(co_await link_.ask({"SCAN", cursor, "COUNT", "400"}));
    if (all.empty()) {
        co_return odd_reply("SCAN");
    }
    co_return Page{all.front(), {all.begin() + 1, all.end()}};
}

Task<Result<void>> Source::dump(const Words& keys, const Sink& sink) {
    std::uint64_t since_ms = 0;
    if (!facts_.has_absolute_times) {
        since_ms = CO_TRY(co_await now_ms());
    }
    std::vector<Words> commands;
    for (const Bytes& key : keys) {
        commands.push_back({facts_.has_absolute_times ? "PEXPIRETIME" : "PTTL", key});
        commands.push_back({"DUMP", key});
    }
    CO_TRY(co_await link_.send(std::move(commands)));
    for (const Bytes& key : keys) {
        const std::int64_t end = CO_TRY(co_await integer());
        const std::int64_t bytes = CO_TRY(co_await integer());
        const auto expires_ms = end < 0 ? std::nullopt : std::optional(since_ms + end);
        if (bytes >= 0) {
            CO_TRY(co_await read_dump(link_, bytes, RdbReader::of_dump(key, expires_ms), sink));
        }
    }
    co_return Result<void>();
}

Task<Result<Words>> Source::missing_among(const Words& keys) {
    std::vector<Words> commands;
    for (const Bytes& key : keys) {
        commands.push_back({"EXISTS", key});
    }
    CO_TRY(co_await link_.send(std::move(commands)));
    Words missing;
    for (const Bytes& key : keys) {
        if (CO_TRY(co_await integer()) == 0) {
            missing.push_back(key);
        }
    }
    co_return missing;
}

// Also reads the size with which a string begins.
Task<Result<std::int64_t>> Source::integer() {
    const Bytes line = CO_TRY(co_await link_.line());
    const auto number = base::to_number<std::int64_t>(ByteView(line).substr(1));
    co_return number ? Result<std::int64_t>(*number) : odd_reply("a question about a key");
}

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
