#include "wire/hello.h"

#include "base/fields.h"

namespace distkv::wire {
namespace {

constexpr ByteView kMagic = "DKVP";
constexpr std::uint64_t kAside = std::uint64_t{1} << 32;

std::string name_of(const Party& party) {
    return fmt::format("{}.{}", party.node, to_string(party.reactor));
}

}  // namespace

// All that follows the magic and the version.
void fields(auto& f, base::Like<Hello> auto& hello) {
    std::uint64_t reactor = hello.from.reactor.value | (hello.is_aside ? kAside : 0);
    f.fixed(hello.cluster, hello.from.node, reactor, hello.incarnation);
    f.fixed(hello.to.node, hello.to.reactor);
    f.derive(hello.from.reactor.value, reactor & ~kAside);
    f.derive(hello.is_aside, (reactor & kAside) != 0);
}

Bytes encode_hello(const Hello& hello) {
    base::Encoder out;
    out.raw(kMagic);
    out.fixed(kPeerProtocolVersion);
    base::write_fields(out, hello);
    return std::move(out).take();
}

Result<Hello> decode_hello(ByteView payload) {
    if (!payload.starts_with(kMagic)) {
        return fail(Errc::kCorrupt, "the connection does not begin with a hello");
    }
    base::Decoder in(payload.substr(kMagic.size()));
    const auto version = TRY(in.fixed<std::uint8_t>());
    if (version != kPeerProtocolVersion) {
        return fail(Errc::kInvalid, "the peer speaks version {}, we speak {}", version,
                    kPeerProtocolVersion);
    }
    return base::from_bytes<Hello>(in.rest());
}

Result<void> check_hello(const Hello& theirs, base::ClusterId cluster, Party me) {
    if (theirs.cluster != cluster) {
        return fail(Errc::kInvalid, "{} belongs to cluster {}, we to {}", name_of(theirs.from),
                    theirs.cluster, cluster);
    }
    if (theirs.to != me) {
        return fail(Errc::kInvalid, name_of(theirs.from) + " wants " + name_of(theirs.to) +
                                        ", this is " + name_of(me));
    }
    return {};
}

}  // namespace distkv::wire
