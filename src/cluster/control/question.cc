#include "control/question.h"

namespace distkv::control {

using base::Like;

namespace {

// Which clock fields a reply has.
enum class ClockFields : std::uint8_t { kNothing = 0, kWall = 1, kOtherTime = 2 };

ClockFields clock_fields_of(const std::optional<ClockFacts>& clocks) {
    if (!clocks) {
        return ClockFields::kNothing;
    }
    const bool by_wall =
        clocks->goes_by == Duration{} && clocks->standing == time::Standing::kAgreed;
    return by_wall ? ClockFields::kWall : ClockFields::kOtherTime;
}

}  // namespace

void StampsAhead::join(const StampsAhead& other) {
    of_clock = std::max(of_clock, other.of_clock);
    if (other.of_group > of_group) {
        group = other.group;
        of_group = other.of_group;
    }
}

void fields(auto& f, Like<Submit> auto& submit) {
    f.tail(submit.command, [](ByteView bytes) { return directory::decode_command(bytes); });
}

void fields(auto& f, Like<Probe> auto& probe) {
    f(probe.revision);
    f.list(probe.leads, base::limits::kGroupsMax, "group",
           [](auto& f, auto& led) { f(led.group, led.requests_per_s); });
    f.check(std::ranges::adjacent_find(probe.leads, std::greater_equal(), &Led::group) ==
                probe.leads.end(),
            "groups are out of order");
    f.number(probe.conditions);
}

void fields(auto& f, Like<Question> auto& question) {
    const auto probe = [&question] { return std::get_if<Probe>(&question); };
    const auto is_ahead = [&] { return probe() != nullptr && probe()->ahead != StampsAhead{}; };
    std::uint64_t version = is_ahead() ? 2 : 1;
    f(version);
    f.check(version == 1 || version == 2, "the version is unknown");
    f.variant(question, 1, "kind of question");
    if (version == 2 && probe() != nullptr) {
        f(probe()->ahead.of_clock, probe()->ahead.group, probe()->ahead.of_group);
    }
    f.check(is_ahead() == (version == 2), "version 2 is for timestamps that are ahead");
}

// Does not check that the readings are plausible: time/offset.h judges that.
void fields(auto& f, Like<ClockFacts> auto& clocks, ClockFields which) {
    f.fixed(clocks.incarnation, clocks.reading.mono, clocks.reading.wall, clocks.reading.apart);
    if (which == ClockFields::kOtherTime) {
        f.fixed(clocks.goes_by);
        f.choice(clocks.standing, time::Standing::kAgreed, "standing of the clock");
    }
}

void fields(auto& f, Like<Reply> auto& reply) {
    auto& answer = reply.answer;
    f.version(1);
    f(reply.ask_instead);
    f(answer.changed, answer.node, answer.keyspace, answer.replica, answer.number);
    f.list(reply.seats, kSeatsMax, "seat", [](auto& f, auto& seat) {
        f(seat.node, seat.replica);
        f.bytes(seat.endpoint, directory::kEndpointBytesMax);
    });
    ClockFields which = clock_fields_of(reply.clocks);
    f.choice(which, ClockFields::kOtherTime, "clocks");
    if (which != ClockFields::kNothing) {
        fields(f, f.present(reply.clocks), which);
    }
}

Bytes encode(const Question& question) {
    return base::to_bytes(question);
}

Result<Question> decode_question(ByteView bytes) {
    return base::from_bytes<Question>(bytes);
}

Bytes encode(const Reply& reply) {
    return base::to_bytes(reply);
}

Result<Reply> decode_reply(ByteView bytes) {
    return base::from_bytes<Reply>(bytes);
}

}  // namespace distkv::control
