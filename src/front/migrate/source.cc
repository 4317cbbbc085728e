#include "migrate/source.h"

#include <ranges>

#include "base/digits.h"
#include "migrate/rdb/reader.h"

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
    if (facts_.has_absolute_times) {  // Functions are as old as those.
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

}  // namespace distkv::migrate
