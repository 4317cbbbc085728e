#include "orphans/orphan.h"

#include <tuple>

#include "base/limits.h"
#include "wire/digest.h"

namespace distkv::orphans {

namespace {

constexpr std::uint8_t kOrphanVersion = 1;
constexpr std::size_t kIdBytes = 10;

auto numbers_of(auto& one) {
    auto& write = one.write;
    auto& repair = one.repair;
    return std::tie(one.kind, one.slot.value, one.value_bytes, one.by, one.lifetime.kind,
                    one.lifetime.ms, one.key_existed, write.request.coordinator,
                    write.request.incarnation, write.request.sequence, write.reign, write.at.word,
                    write.cutoff.word, one.number, one.client.region.value, one.never_acknowledged,
                    one.unsure, one.state, repair.id.coordinator, repair.id.incarnation,
                    repair.id.sequence, repair.kind, repair.by, repair.lifetime.kind,
                    repair.lifetime.ms, repair.watched.hlc.word, repair.watched.origin.region.value,
                    repair.watched.origin.incarnation, repair.source.word, one.repaired_at.word);
}

}  // namespace

std::string Orphan::id() const {
    base::Encoder out;
    for (const std::uint64_t part :
         {slot.value, write.request.coordinator, write.request.incarnation, write.request.sequence,
          has_request() ? number : write.at.word}) {
        out.varint(part);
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

base::Bytes encode(const Orphan& orphan) {
    base::Encoder out;
    out.fixed(kOrphanVersion);
    std::apply([&out](auto... each) { (out.varint(static_cast<std::uint64_t>(each)), ...); },
               numbers_of(orphan));
    for (const auto* text : {&orphan.key, &orphan.value, &orphan.client.name, &orphan.note}) {
        out.bytes(*text);
    }
    return std::move(out).take();
}

base::Result<Orphan> decode_orphan(base::ByteView bytes) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kOrphanVersion)));
    Orphan orphan;
    const auto read = [&in]<class T>(T& into) {
        const auto number = in.varint();
        into = static_cast<T>(number.value_or(0));
        return number && *number == static_cast<std::uint64_t>(into);
    };
    if (!std::apply([&read](auto&... each) { return (read(each) && ...); }, numbers_of(orphan)) ||
        orphan.kind > Kind::kElements || orphan.repair.kind > Kind::kExpire ||
        orphan.state > State::kDiscarded || orphan.slot.value >= model::kSlots ||
        std::max(orphan.lifetime.kind, orphan.repair.lifetime.kind) >
            model::Lifetime::Kind::kUntil) {
        return base::fail(base::Errc::kCorrupt, "a number of an orphan is missing or too large");
    }
    for (auto* text : {&orphan.key, &orphan.value, &orphan.client.name, &orphan.note}) {
        *text = TRY(in.bytes(base::limits::kValueBytesMax));
    }
    TRY(in.finish());
    return orphan;
}

}  // namespace distkv::orphans
