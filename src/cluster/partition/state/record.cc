#include "partition/state/record.h"

#include "crdt/liveness.h"
#include "model/hidden.h"

namespace distkv::partition {

namespace {

constexpr std::size_t kMarkBytesMax = std::size_t{1} << 20;

}  // namespace

// ---- Parts of the record: the counts of keys (key_counts.h), spans (spans.h), and cuts

KeyCounts counted(ByteView key, const crdt::KeyState& state) {
    const crdt::Header& header = crdt::header_of(state);
    const bool exists = crdt::type_at(state, header, {}) != crdt::Type::kNone;
    const auto hidden = exists ? model::hidden_kind(key) : std::nullopt;
    return {.keys = exists ? 1 : 0,
            .expiring = (exists && header.depends_on_time()) || crdt::has_debris(state) ? 1 : 0,
            .bytes = static_cast<std::int64_t>(
                exists ? key.size() + crdt::value_bytes(state, header) : 0),
            .hidden = hidden ? 1 : 0,
            .sagas = hidden == model::Hidden::kRunningSaga ? 1 : 0};
}

void Spans::add(Span span) {
    if (std::ranges::binary_search(all, span)) {
        return;  // A new copy of a branch brings it again.
    }
    all.insert(std::ranges::upper_bound(all, span), span);
    if (all.size() > kKeptMax) {
        all[1] = {all[0].first, std::max(all[0].last, all[1].last)};
        all.erase(all.begin());
    }
    CHECK(all.size() <= kKeptMax, "the record can be decoded again");
}

Hlc Spans::moment_for(Hlc at) const {
    at = at.end_of_micro();
    for (const Span& span : all) {
        if (span.first <= at && at < span.last) {
            at = std::min(span.last.end_of_micro(), end_of_tick(at));
        }
    }
    return at;
}

Hlc Cuts::firm_at(Hlc closed) const {
    return std::max(firm, Hlc::at(closed.physical() - kCutReach));
}

bool Cuts::took_back(std::uint64_t epoch, Hlc at) const {
    return std::any_of(made.lower_bound(epoch), made.end(),
                       [at](const auto& cut) { return at > cut.second; });
}

// ---- Its encoding

void fields(auto& f, base::Like<Cuts> auto& cuts) {
    f(cuts.firm.word, cuts.last_closed.word);
    f.table(cuts.made, base::kUnbounded, "cut", [](auto& f, auto& at) { f(at.word); });
}

void fields(auto& f, base::Like<Record> auto& record) {
    f.version(1);
    f.nested(record.mark, kMarkBytesMax, multiraft::decode_mark, multiraft::encode_mark);
    f(record.seen, record.state);
    f(record.counts.keys, record.counts.expiring, record.counts.bytes, record.counts.evicted);
    f(record.counts.hidden, record.counts.sagas);
    f.check(record.counts.is_possible(), "a partition has a negative count of keys");
    f(record.remembered, record.followed.source, record.followed.index);
    auto& copying = record.copying;
    f(copying.as_of.source, copying.as_of.index, copying.attempt, copying.next_piece);
    f(record.reigns, record.retries, record.cuts);
    f(record.rows_until.index, record.rows_until.term);
    if (record.state.rules().has_peers) {
        f(record.peering, record.causes);
    }
    const auto has_tail = [&] {
        return record.transactions != Transactions() || record.spans != Spans() ||
               !record.tenures.all.empty();
    };
    if (f.goes_on(has_tail())) {
        f(record.transactions);
        f.list(record.spans.all, Spans::kKeptMax, "span",
               [](auto& f, auto& span) { f(span.first, span.last); });
        if (f.goes_on(!record.tenures.all.empty())) {
            f(record.tenures);
            f.check(!record.tenures.all.empty(), "a record ends with an empty list of leaders");
        }
        f.check(has_tail(), "a record ends with no transactions and no spans");
    }
}

Bytes encode(const Record& record) {
    return base::to_bytes(record);
}

Result<Record> decode_record(ByteView bytes) {
    return base::from_bytes<Record>(bytes);
}

}  // namespace distkv::partition
