// INDEX name min max [COUNT n] [CURSOR cursor], and VIEW WAIT name.
#include "service/views.h"

#include "resp/answer.h"
#include "resp/handlers/handlers.h"

namespace distkv::resp::answer {

using commands::EntryRange;
using service::View;
using service::ViewState;

namespace {

constexpr std::int64_t kIndexCountUsual = 100;
constexpr std::int64_t kIndexCountMax = 1000;

// The client's rights were checked for the selected keyspace, so it may use only that keyspace's
// views. Ids are compared, because a new keyspace may have the name of a source that was dropped.
Result<void> check_selected(const Turn& turn, ByteView name, const View& view) {
    const auto selected = turn.service.cluster().topology().journal_of(TRY(keyspace_of(turn)));
    if (!selected && selected.error().code == Errc::kRetry) {
        return std::unexpected(selected.error());
    }
    if (!selected || (selected->keyspace != view.start.keyspace && selected->name != name)) {
        return refuse("ERR {} belongs to another keyspace; select its source first",
                      in_quotes(name));
    }
    return {};
}

// Returns the first index entry that a lower bound includes, or that an upper bound excludes.
Bytes edge_of(ByteView bound, bool is_upper, const View& view) {
    if (bound == "-" || bound == "+") {
        return bound == "-" ? EntryRange().from : EntryRange().until;
    }
    const bool excludes = bound.starts_with('(');
    bound.remove_prefix(excludes || bound.starts_with('[') ? 1 : 0);
    Bytes edge = commands::sort_key_of_term(bound.substr(0, commands::kTermBytesMax), view.is_text);
    if (excludes != is_upper) {
        edge.erase(edge.find_last_not_of('\xff') + 1);
        ++edge.back();
    }
    return edge;
}

// The range asks for one entry more than the client wants, to learn whether another page follows.
Result<EntryRange> range_asked(const Turn& turn, const View& view) {
    const ByteView name = turn.words[1];
    TRY(check_selected(turn, name, view));
    if (!view.is_index()) {
        return refuse("ERR {} is a view; SELECT it, and GET its keys", in_quotes(name));
    }
    EntryRange range{edge_of(turn.words[2], false, view), edge_of(turn.words[3], true, view),
                     kIndexCountUsual + 1};
    for (auto rest = turn.words.subspan(4); !rest.empty(); rest = rest.subspan(2)) {
        const ByteView word = rest.size() > 1 ? rest[1] : "";
        const std::int64_t count = integer_in(word).value_or(0);
        const std::optional<Bytes> cursor = service::from_hex(word);
        if (says(rest[0], "COUNT") && count >= 1 && count <= kIndexCountMax) {
            range.count = static_cast<std::uint64_t>(count) + 1;
        } else if (says(rest[0], "CURSOR") && cursor && !cursor->empty()) {
            range.from = std::max(range.from, *cursor);
        } else {
            return refuse(
                "ERR use INDEX name min max [COUNT n] [CURSOR cursor], with an n from "
                "1 to {} and the cursor of the page before",
                kIndexCountMax);
        }
    }
    return range;
}

void say_position(Turn& turn, Hlc mark) {
    const std::uint64_t now = turn.service.cluster().now().micros();
    const std::uint64_t lag_ms = (now - std::min(now, mark.micros())) / 1000;
    say_values(turn.out, "mark", to_string(mark), "lag_ms", lag_ms);
}

}  // namespace

Task<Result<void>> index(Turn& turn) {
    const model::Context context = CO_TRY(context_of(turn));
    std::uint64_t count = 0;
    const auto range_in = [&](const View& view) -> Result<EntryRange> {
        EntryRange range = TRY(range_asked(turn, view));
        count = range.count - 1;
        return range;
    };
    const Hlc stamp = context.level == model::Level::kEventual ? Hlc{} : context.seen;
    const ViewState state =
        CO_TRY(co_await service::await_view(turn.service.world(), turn.service.cluster(), context,
                                            Bytes(turn.words[1]), stamp, range_in));
    turn.client.seen = std::max(turn.client.seen, state.newest());
    std::vector<ByteView> entries;
    for (const service::ViewPartition& each : state.partitions) {
        entries.insert(entries.end(), each.stored.entries.begin(), each.stored.entries.end());
    }
    std::ranges::sort(entries);
    const auto page = std::span(entries).first(std::min(count, entries.size()));
    turn.out.map(4);
    turn.out.bulk("keys");
    turn.out.array(page.size());
    for (const ByteView entry : page) {
        const commands::IndexedKey found = commands::indexed_key_in(entry);
        say_map(turn.out, "key", found.key, "term", found.term);
    }
    turn.out.bulk("cursor");
    entries.size() > count ? turn.out.bulk(base::hex(entries[count])) : turn.out.null();
    say_position(turn, state.mark().value());
    co_return Result<void>();
}

// The view's stamp joins the session, so that later reads go to a replica that is at least as new.
Task<Result<void>> view_wait(Turn& turn) {
    const model::Context context = CO_TRY(context_of(turn));
    const auto range_in = [&turn](const View& view) -> Result<EntryRange> {
        TRY(check_selected(turn, turn.words[2], view));
        return EntryRange();
    };
    const ViewState state =
        CO_TRY(co_await service::await_view(turn.service.world(), turn.service.cluster(), context,
                                            Bytes(turn.words[2]), context.seen, range_in));
    turn.client.seen = std::max(turn.client.seen, state.at);
    turn.out.map(2);
    say_position(turn, state.mark().value());
    co_return Result<void>();
}

}  // namespace distkv::resp::answer
