#include "crdt/types/siblings.h"

#include "base/crc32c.h"
#include "crdt/elements.h"

namespace distkv::crdt {

using Group = KeyState::Group;
using model::VersionVector;

namespace {

constexpr std::uint8_t kContextVersion = 1;

// All that the writers of these cells have ever seen of the register. It names more than the living
// values, so that a write that clears a cell also clears what that cell clears.
VersionVector seen_by_siblings(KeyState::Group group) {
    VersionVector seen;
    for (const Effect& cell : group) {
        seen.raise(cell.cell.dot);
        seen.join(cell.cell.clears);
    }
    return seen;
}

// Checks that the writes seen here, directly or through other cells, cover the context.
Result<void> check_arrived(const VersionVector& context, const KeyState& state,
                           const Writer& writer) {
    VersionVector known = seen_by_siblings(state.group(Tag::kSiblings));
    known.join(writer.seen);
    known.raise({{writer.dot.hlc.word - 1}, writer.dot.origin});
    if (known.covers(context)) {
        return {};
    }
    return fail(Errc::kRetry,
                "the context covers writes that have not arrived here "
                "yet: it says {}, and here is seen {}",
                to_string(context), to_string(known));
}

}  // namespace

Bytes encode_context(const VersionVector& covered, ByteView key) {
    base::Encoder out;
    out.fixed(kContextVersion);
    covered.encode(out);
    out.fixed(base::crc32c(out.view(), base::crc32c(key)));
    return std::move(out).take();
}

Result<VersionVector> decode_context(ByteView token, ByteView key) {
    const auto bad = [] {
        return fail(Errc::kInvalid,
                    "the context is damaged, or is not what reading this key gave: read it again");
    };
    if (token.size() < sizeof(std::uint32_t)) {
        return bad();
    }
    const ByteView body = token.substr(0, token.size() - sizeof(std::uint32_t));
    base::Decoder sum(token.substr(body.size()));
    if (TRY(sum.fixed<std::uint32_t>()) != base::crc32c(body, base::crc32c(key))) {
        return bad();
    }
    base::Decoder in(body);
    const auto version = in.version(kContextVersion);
    auto covered = VersionVector::decode(in);
    if (!version || !covered || !in.finish()) {
        return bad();
    }
    return covered;
}

Result<Siblings> read_siblings(const KeyState& state, ByteView key, Hlc now) {
    const auto group = state.group(Tag::kSiblings);
    Siblings siblings{.context = encode_context(seen_by_siblings(group), key)};
    if (!TRY(exists_as(state, Type::kSiblings, now))) {
        return siblings;
    }
    for (const SiblingValue& sibling : TRY(living_siblings(group, header_of(state)))) {
        siblings.values.emplace_back(sibling.value);
    }
    return siblings;
}

namespace {

using Written = Outcome<std::uint64_t>;

Result<Written> write(const KeyState& state, const SiblingWrite& write,
                      const VersionVector& context, const Writer& writer) {
    TRY(check_arrived(context, state, writer));
    const auto group = state.group(Tag::kSiblings);
    Written outcome{.reply = 1};
    SiblingValues own;
    for (const SiblingValue& sibling : TRY(living_siblings(group, header_of(state)))) {
        // An earlier step of this command has the same stamp, and is replaced.
        if (!context.covers(sibling.dot) && sibling.dot != writer.dot) {
            ++outcome.reply;
            if (sibling.dot.origin == writer.dot.origin) {
                own.push_back(sibling);
            }
        }
    }
    if (outcome.reply > base::limits::kSiblingsMax) {
        return fail(Errc::kInvalid, "the key would have more than " +
                                        std::to_string(base::limits::kSiblingsMax) +
                                        " concurrent values: read it, and write with the context "
                                        "that reading gives");
    }
    own.push_back({writer.dot, write.value});
    Effect effect{{Tag::kSiblings, {}, writer.dot.origin},
                  {.dot = writer.dot, .kind = Kind::kValue, .value = encode_siblings(own)}};
    if (effect.cell.value.size() > base::limits::kValueBytesMax) {
        return fail(Errc::kInvalid,
                    "the concurrent values of this region would take {} bytes "
                    "together, and the limit is {}",
                    effect.cell.value.size(), base::limits::kValueBytesMax);
    }
    if (const Cell* const before = state.find(effect.field)) {
        effect.cell.clears = before->clears;
    }
    effect.cell.clears.join(context);
    effect.cell.clears.forget(writer.dot.origin);  // Its own values go with its previous cell.
    outcome.effects.push_back(std::move(effect));
    return outcome;
}

}  // namespace

Result<Written> write_sibling(const KeyState& state, const SiblingWrite& request,
                              const Writer& writer) {
    TRY(check_value(request.value));
    VersionVector context;
    if (request.context) {
        context = TRY(decode_context(*request.context, request.key));
    }
    return on_typed(state, writer, Type::kSiblings, [&](const KeyState& visible) {
        return write(visible, request, context, writer);
    });
}

Result<Effect> replace_siblings(const KeyState& state, Bytes value, const Writer& writer) {
    const VersionVector all = seen_by_siblings(state.group(Tag::kSiblings));
    return std::move(TRY(write(state, {.value = std::move(value)}, all, writer)).effects.front());
}

// All values have the origin of their cell, and the last one has its stamp.
void fields(auto& f, base::Like<SiblingValues> auto& values, model::Dot cell) {
    Hlc last;
    f.version(1);
    f.list(values, base::kUnbounded, "sibling", [&](auto& f, auto& sibling) {
        f(sibling.dot.hlc);
        f.check(sibling.dot.hlc > last, "it is out of order");
        f.derive(sibling.dot.origin, cell.origin);
        f.bytes(sibling.value, base::limits::kValueBytesMax);
        last = sibling.dot.hlc;
    });
    f.check(last == cell.hlc, "siblings of which none has the timestamp of the cell");
}

Bytes encode_siblings(const SiblingValues& values) {
    return base::to_bytes(values, base::fields_with(model::Dot{}));
}

Result<SiblingValues> decode_siblings(const Cell& cell) {
    return base::from_bytes<SiblingValues>(cell.value, {}, base::fields_with(cell.dot));
}

namespace {

bool is_cleared(const model::Dot& dot, Group group, const Header& header) {
    return header.cleared.covers(dot) || std::ranges::any_of(group, [&](const Effect& other) {
               return other.cell.dot.origin != dot.origin && other.cell.clears.covers(dot);
           });
}

}  // namespace

Result<SiblingValues> living_siblings(Group group, const Header& header) {
    SiblingValues living;
    for (const Effect& cell : group) {
        if (cell.cell.kind != Kind::kValue) {
            continue;
        }
        for (const SiblingValue& sibling : TRY(decode_siblings(cell.cell))) {
            if (!is_cleared(sibling.dot, group, header)) {
                living.push_back(sibling);
            }
        }
    }
    std::ranges::sort(living, {}, &SiblingValue::dot);
    return living;
}

bool hides_siblings(Group group, const Header& header) {
    return std::ranges::any_of(group, [&](const Effect& cell) {
        if (header.cleared.covers(cell.cell.dot) || cell.cell.kind != Kind::kValue) {
            return false;
        }
        const auto values = decode_siblings(cell.cell);
        return !values || std::ranges::any_of(*values, [&](const SiblingValue& sibling) {
            return header.cleared.covers(sibling.dot);
        });
    });
}

}  // namespace distkv::crdt
