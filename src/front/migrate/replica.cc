#include "migrate/replica.h"

#include "base/digits.h"

namespace distkv::migrate {

namespace {

constexpr ByteView kUntilMark = "$EOF:";
constexpr std::size_t kRdbChunkBytes = std::size_t{256} << 10;

}  // namespace

Task<Result<SyncAnswer>> ask_to_sync(Link& link, ReplicaPosition from) {
    // Valkey 9 hangs up on an older replica if it has new types. They must be refused by name.
    for (Words words : {Words{"REPLCONF", "capa", "eof", "capa", "psync2"},
                        Words{"REPLCONF", "version", "9.0.0"}}) {
        const Result<Words> said = co_await link.ask(std::move(words));
        if (!said && said.error().code != Errc::kInvalid) {
            co_return std::unexpected(said.error());
        }
    }
    const Words psync = from.history.empty()
                            ? Words{"PSYNC", "?", "-1"}
                            : Words{"PSYNC", from.history, std::to_string(from.offset + 1)};
    CO_TRY(co_await link.send(std::vector(1, psync)));
    const Bytes line = CO_TRY(co_await link.line());
    const Words words = split_at(line, ' ');
    if (words[0] == "+CONTINUE" && !from.history.empty()) {
        from.history = words.size() > 1 ? words[1] : from.history;  // After a failover it is new.
        co_return SyncAnswer{.place = std::move(from)};
    }
    if (words[0] == "+FULLRESYNC" && words.back() == "-1") {
        co_return fail(Errc::kInvalid,
                       "the source is a replica that has joined its master by SYNC, so it "
                       "has no offset; follow its master");
    }
    const auto offset = base::to_number<std::uint64_t>(words.back());
    if (words.size() != 3 || words[0] != "+FULLRESYNC" || !offset) {
        co_return fail(Errc::kCorrupt, "the source does not answer PSYNC as Redis does");
    }
    co_return SyncAnswer{.sends_rdb = true, .place = {words[1], *offset}};
}

// An RDB from the source's disk has its size in front. Any other is between two equal marks.
Task<Result<RdbReader>> load_rdb(Link& link, const Master& from, Load& load) {
    const Bytes head = CO_TRY(co_await link.line());
    const Bytes mark = head.starts_with(kUntilMark) ? head.substr(kUntilMark.size()) : "";
    RdbReader reader;
    std::uint64_t bytes = 0;
    while (!reader.is_done()) {
        const Bytes chunk = CO_TRY(co_await link.some(kRdbChunkBytes));
        bytes += chunk.size();
        reader.feed(chunk);
        CO_TRY(co_await load.add_all(reader, &from));
    }
    link.put_back(reader.rest());
    const Bytes end = CO_TRY(co_await link.exactly(mark.size()));
    if (mark.empty() ? head != "$" + std::to_string(bytes - reader.rest().size()) : end != mark) {
        co_return damaged_rdb("it does not end where the source has said");
    }
    co_return reader;
}

}  // namespace distkv::migrate
