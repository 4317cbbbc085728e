#include "partition/state/record.h"

#include "base/fields.h"

namespace distkv::partition {

namespace {

constexpr std::size_t kMarkBytesMax = std::size_t{1} << 20;

}  // namespace

Hlc Cuts::firm_at(Hlc closed) const {
    return std::max(firm, Hlc::at(closed.physical() - kCutReach));
}

bool Cuts::took_back(std::uint64_t epoch, Hlc at) const {
    return std::any_of(made.lower_bound(epoch), made.end(),
                       [at](const auto& cut) { return at > cut.second; });
}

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
