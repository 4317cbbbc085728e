#include "orphans/orphan.h"

#include "wire/crypto.h"

namespace distkv::orphans {

namespace {

constexpr std::size_t kIdBytes = 10;

void lifetime_fields(auto& f, auto& lifetime) {
    f.choice(lifetime.kind, model::Lifetime::Kind::kUntil, "kind of lifetime");
    f.number(lifetime.ms);
}

}  // namespace

std::string Orphan::id() const {
    base::Encoder out;
    const model::ProposalId& maker = part == Part::kNone ? write.request : transaction;
    for (const std::uint64_t word : {slot.value, maker.coordinator, maker.incarnation,
                                     maker.sequence, has_request() ? number : write.at.word}) {
        out.varint(word);
    }
    out.raw(key);
    const wire::Digest digest = wire::digest_of(out.view());
    constexpr std::string_view kDigits = "0123456789abcdef";
    std::string text;
    for (std::size_t i = 0; i < kIdBytes; ++i) {
        text += {kDigits[digest[i] / 16], kDigits[digest[i] % 16]};
    }
    return text;
}

void fields(auto& f, base::Like<Repair> auto& repair) {
    f(repair.id.coordinator, repair.id.incarnation, repair.id.sequence);
    f.choice(repair.kind, Kind::kExpire, "kind of repair");
    f.number(repair.by);
    lifetime_fields(f, repair.lifetime);
    f(repair.watched.hlc.word, repair.watched.origin.region, repair.watched.origin.incarnation);
    f(repair.source.word);
}

void fields(auto& f, base::Like<Orphan> auto& orphan) {
    auto& write = orphan.write;
    f.version(1);
    f.choice(orphan.kind, Kind::kElements, "kind");
    f.number(orphan.slot, model::kSlots - 1, "slot");
    f(orphan.value_bytes);
    f.number(orphan.by);
    lifetime_fields(f, orphan.lifetime);
    f(orphan.key_existed);
    f(write.request.coordinator, write.request.incarnation, write.request.sequence);
    f(write.reign, write.at.word, write.cutoff.word);
    f(orphan.number, orphan.client.region, orphan.never_acknowledged, orphan.unsure);
    f.choice(orphan.state, State::kDiscarded, "state");
    f(orphan.repair, orphan.repaired_at.word);
    for (auto* text : {&orphan.key, &orphan.value, &orphan.client.name, &orphan.note}) {
        f.bytes(*text, base::limits::kValueBytesMax);
    }
    f.choice(orphan.part, Part::kPrepared, "part");
    if (auto& id = orphan.transaction; orphan.part != Part::kNone) {
        f(id.coordinator, id.incarnation, id.sequence);
    }
    const auto has_more = [&] {
        return orphan.was_dropped || orphan.repair.branch.value > 0 || orphan.was_pipelined;
    };
    if (f.goes_on(has_more())) {
        f(orphan.was_dropped, orphan.repair.branch);
        if (f.goes_on(orphan.was_pipelined)) {
            f(orphan.was_pipelined);
            f.check(orphan.was_pipelined, "an orphan ends with an empty field");
        }
        f.check(has_more(), "an orphan ends with empty fields");
    }
}

Bytes encode(const Orphan& orphan) {
    return base::to_bytes(orphan);
}

Result<Orphan> decode_orphan(ByteView bytes) {
    return base::from_bytes<Orphan>(bytes);
}

}  // namespace distkv::orphans
