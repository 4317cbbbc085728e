// ID and SEQUENCE, which this node answers.
#include "resp/answer.h"
#include "resp/handlers/handlers.h"
#include "world/deadline.h"

namespace distkv::resp::answer {

namespace {

// A number that never reached the client is merely skipped. So even after an unknown outcome the
// client can safely try again.
void say_no_number(Turn& turn, Error why) {
    why.code = why.code == Errc::kUnknown ? Errc::kRetry : why.code;
    say_failure(turn, std::move(why), true);
}

}  // namespace

// An id is made of a stamp, the node, the reactor and a random number drawn when the node started.
// A reactor's clock never repeats a stamp, unless the node starts on an older copy of its disk; the
// random number covers that case.
Task<void> id(Turn& turn) {
    World& world = turn.service.world();
    const auto made = co_await world::with_deadline(
        world.scheduler(), turn.service.budget().deadline(), turn.service.cluster().new_id());
    if (!made) {
        say_no_number(turn, made.error());
        co_return;
    }
    turn.out.bulk(fmt::format("{:016x}-{:04x}-{:02x}-{:08x}", made->sequence, made->coordinator,
                              world.reactor().value, made->incarnation & UINT32_MAX));
}

Task<void> sequence(Turn& turn) {
    if (turn.words[1].size() > Sequences::kNameBytesMax) {
        turn.out.error(fmt::format("ERR the name of a sequence has at most {} bytes",
                                   Sequences::kNameBytesMax));
        co_return;
    }
    const auto context = context_of(turn);
    if (!context) {
        say_no_number(turn, context.error());
        co_return;
    }
    const auto number =
        co_await world::with_deadline(turn.service.world().scheduler(), context->budget.deadline(),
                                      turn.service.sequences().next(*context, turn.words[1]));
    if (!number) {
        say_no_number(turn, number.error());
        co_return;
    }
    turn.client.seen = std::max(turn.client.seen, number->leased_at);
    turn.out.integer(number->value);
}

}  // namespace distkv::resp::answer
