#include "model/journal.h"

namespace distkv::model {

using base::Like;

void fields(auto& f, Like<Change> auto& change) {
    constexpr base::BytesUpTo kAnyBytes{base::limits::kFrameBytesMax};
    f(change.at);
    f.number(change.slot, kSlots - 1, "slot");
    for (auto* const text : {&change.key, &change.event, &change.client}) {
        kAnyBytes(f, *text);
    }
    f(change.type, change.is_whole);
    f.maybe(change.value, "has a value", kAnyBytes);
    f.list(change.elements, base::kUnbounded, "element", [&](auto& f, auto& element) {
        kAnyBytes(f, element.name);
        bool has_value = element.value.has_value();
        bool expires = element.expires_ms != 0;
        f.bits(has_value, expires);
        if (has_value) {
            kAnyBytes(f, f.present(element.value));
        }
        if (expires) {
            f(element.expires_ms);
            f.check(element.expires_ms != 0, "it lacks the expiry that it announces");
        }
    });
    f.maybe(change.expires_ms, "expires");
    f.number(change.flushed_until, kSlots, "end of the flushed slots");
    f.number(change.client_region, kRegionIdMax, "region");
    f.number(change.home, kRegionIdMax, "region");
    f(change.cause.word);
}

std::size_t Change::bytes() const {
    std::size_t all = sizeof *this + key.size() + (value ? value->size() : 0);
    for (const Element& element : elements) {
        all += sizeof element + element.name.size() + (element.value ? element.value->size() : 0);
    }
    return all;
}

void Change::encode(base::Encoder& out) const {
    base::write_fields(out, *this);
}

Result<Change> Change::decode(base::Decoder& in) {
    return base::read_fields<Change>(in);
}

void fields(auto& f, Like<JournalQuery> auto& query) {
    f.version(1);
    f.number(query.context.keyspace, kKeyspaceIdMax, "keyspace");
    f.derive(query.context.level, Level::kPrefix);
    f(query.policy_version, query.epoch);
    f.number(query.slot, kSlots - 1, "slot");
    f(query.after);
    f.number(query.bytes_max, kJournalPageBytesMax, "bytes");
    f(query.insists);
    f.maybe(query.key, "has a key", base::BytesUpTo{base::limits::kKeyBytesMax});
}

void fields(auto& f, Like<JournalPage> auto& page) {
    const auto version = f.version(page.entries.empty() ? 1 : 2, 2);
    f(page.until, page.has_more, page.newest);
    f.list(page.changes, base::kUnbounded, "change");
    if (version == 2) {
        f.list(page.entries, base::kUnbounded, "entry");
        f.check(!page.entries.empty(), "version 2 names entries");
    }
}

Bytes encode(const JournalQuery& query) {
    return base::to_bytes(query);
}

Result<JournalQuery> decode_journal_query(ByteView bytes) {
    return base::from_bytes<JournalQuery>(bytes);
}

Bytes encode(const JournalPage& page) {
    return base::to_bytes(page);
}

Result<JournalPage> decode_journal_page(ByteView bytes) {
    return base::from_bytes<JournalPage>(bytes);
}

}  // namespace distkv::model
