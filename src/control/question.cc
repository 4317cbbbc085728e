#include "control/question.h"

#include <utility>

#include "base/codec.h"
#include "base/limits.h"

namespace distkv::control {

using base::Errc;
using base::Result;

namespace {

constexpr std::uint8_t kVersion = 1;
constexpr std::uint8_t kVersionWithExcuses = 2;  // Only hails have this version.
enum class Kind : std::uint8_t { kSubmit = 1, kHail = 2 };

Result<std::uint64_t> count(base::Decoder& in, std::uint64_t most, const char* of_what) {
    const std::uint64_t count = TRY(in.varint());
    if (count > most) {
        return base::fail(Errc::kCorrupt, std::to_string(count) + " " + of_what + ", at most " +
                                              std::to_string(most) + " are allowed");
    }
    return count;
}

Result<Hail> decode_hail(base::Decoder& in, std::uint8_t version) {
    Hail hail{.revision = TRY(in.varint()), .leads = {}};
    const std::uint64_t groups = TRY(count(in, base::limits::kGroupsMax, "groups"));
    for (std::uint64_t i = 0; i < groups; ++i) {
        const base::GroupId group{TRY(in.varint())};
        if (!hail.leads.empty() && group <= hail.leads.back().group) {
            return base::fail(Errc::kCorrupt, "groups are out of order");
        }
        hail.leads.push_back({.group = group, .requests_per_s = TRY(in.varint())});
    }
    if (version == kVersionWithExcuses) {
        hail.excuses = Excuses(TRY(in.varint()));
        if (!hail.excuses.any()) {
            return base::fail(Errc::kCorrupt, "a hail of version 2 has no excuse");
        }
    }
    TRY(in.finish());
    return hail;
}

template <class Moment>
void encode_moment(base::Encoder& out, Moment moment) {
    out.fixed(static_cast<std::uint64_t>(moment.time_since_epoch().count()));
}
template <class Moment>
Result<Moment> decode_moment(base::Decoder& in) {
    return Moment(time::Duration(static_cast<std::int64_t>(TRY(in.fixed<std::uint64_t>()))));
}

// Which clock fields a reply has.
enum class Told : std::uint8_t { kNothing = 0, kWall = 1, kOtherTime = 2 };

void encode_clocks(base::Encoder& out, const ClockFacts& clocks) {
    const bool by_wall =
        clocks.goes_by == time::Duration{} && clocks.standing == time::Standing::kAgreed;
    out.fixed(static_cast<std::uint8_t>(by_wall ? Told::kWall : Told::kOtherTime));
    out.fixed(clocks.incarnation);
    encode_moment(out, clocks.reading.mono);
    encode_moment(out, clocks.reading.wall);
    out.fixed(static_cast<std::uint64_t>(clocks.reading.apart.count()));
    if (!by_wall) {
        out.fixed(static_cast<std::uint64_t>(clocks.goes_by.count()));
        out.fixed(static_cast<std::uint8_t>(clocks.standing));
    }
}

// Does not check that the readings are plausible: time/offset.h judges that.
Result<std::optional<ClockFacts>> decode_clocks(base::Decoder& in) {
    const auto told = TRY(in.fixed<std::uint8_t>());
    if (told == static_cast<std::uint8_t>(Told::kNothing)) {
        return std::nullopt;
    }
    if (told > static_cast<std::uint8_t>(Told::kOtherTime)) {
        return base::fail(Errc::kCorrupt, "clocks are told in way " + std::to_string(told));
    }
    ClockFacts clocks{.incarnation = TRY(in.fixed<std::uint64_t>()), .reading = {}};
    clocks.reading.mono = TRY(decode_moment<time::MonoTime>(in));
    clocks.reading.wall = TRY(decode_moment<time::WallTime>(in));
    clocks.reading.apart =
        time::Duration(static_cast<std::int64_t>(TRY(in.fixed<std::uint64_t>())));
    if (told == static_cast<std::uint8_t>(Told::kOtherTime)) {
        clocks.goes_by = time::Duration(static_cast<std::int64_t>(TRY(in.fixed<std::uint64_t>())));
        const auto standing = TRY(in.fixed<std::uint8_t>());
        if (standing > static_cast<std::uint8_t>(time::Standing::kAgreed)) {
            return base::fail(Errc::kCorrupt, "no clock stands at " + std::to_string(standing));
        }
        clocks.standing = static_cast<time::Standing>(standing);
    }
    return clocks;
}

Result<bool> decode_flag(base::Decoder& in) {
    const auto flag = TRY(in.fixed<std::uint8_t>());
    if (flag > 1) {
        return base::fail(Errc::kCorrupt, "a flag is " + std::to_string(flag));
    }
    return flag == 1;
}

}  // namespace

base::Bytes encode(const Question& question) {
    base::Encoder out;
    if (const auto* submit = std::get_if<Submit>(&question)) {
        out.fixed(kVersion);
        out.fixed(static_cast<std::uint8_t>(Kind::kSubmit));
        out.raw(directory::encode(submit->command));
        return std::move(out).take();
    }
    const Hail& hail = std::get<Hail>(question);
    out.fixed(hail.excuses.any() ? kVersionWithExcuses : kVersion);
    out.fixed(static_cast<std::uint8_t>(Kind::kHail));
    out.varint(hail.revision);
    out.varint(hail.leads.size());
    for (const Led& led : hail.leads) {
        out.varint(led.group.value);
        out.varint(led.requests_per_s);
    }
    if (hail.excuses.any()) {
        out.varint(hail.excuses.bits());
    }
    return std::move(out).take();
}

Result<Question> decode_question(base::ByteView bytes) {
    base::Decoder in(bytes);
    const std::uint8_t version = TRY(in.version(kVersionWithExcuses));
    const auto kind = TRY(in.fixed<std::uint8_t>());
    switch (static_cast<Kind>(kind)) {
        case Kind::kSubmit:
            return Submit{TRY(directory::decode_command(in.rest()))};
        case Kind::kHail:
            return TRY(decode_hail(in, version));
    }
    return base::fail(Errc::kCorrupt, "no question has the number " + std::to_string(kind));
}

base::Bytes encode(const Reply& reply) {
    base::Encoder out;
    out.fixed(kVersion);
    out.varint(reply.ask_instead.value);
    out.fixed<std::uint8_t>(reply.answer.changed ? 1 : 0);
    out.varint(reply.answer.node.value);
    out.varint(reply.answer.keyspace.value);
    out.varint(reply.answer.replica.value);
    out.varint(reply.answer.number);
    out.varint(reply.seats.size());
    for (const Seat& seat : reply.seats) {
        out.varint(seat.node.value);
        out.varint(seat.replica.value);
        out.bytes(seat.endpoint);
    }
    if (reply.clocks) {
        encode_clocks(out, *reply.clocks);
    } else {
        out.fixed(static_cast<std::uint8_t>(Told::kNothing));
    }
    return std::move(out).take();
}

Result<Reply> decode_reply(base::ByteView bytes) {
    base::Decoder in(bytes);
    static_cast<void>(TRY(in.version(kVersion)));
    Reply reply;
    reply.ask_instead.value = TRY(in.varint());
    reply.answer.changed = TRY(decode_flag(in));
    reply.answer.node.value = TRY(in.varint());
    reply.answer.keyspace.value = TRY(in.varint());
    reply.answer.replica.value = TRY(in.varint());
    reply.answer.number = TRY(in.varint());
    const std::uint64_t seats = TRY(count(in, kSeatsMax, "seats"));
    for (std::uint64_t i = 0; i < seats; ++i) {
        Seat seat;
        seat.node.value = TRY(in.varint());
        seat.replica.value = TRY(in.varint());
        seat.endpoint = TRY(in.bytes(directory::kEndpointBytesMax));
        reply.seats.push_back(std::move(seat));
    }
    reply.clocks = TRY(decode_clocks(in));
    TRY(in.finish());
    return reply;
}

}  // namespace distkv::control
