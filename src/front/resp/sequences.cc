#include "resp/sequences.h"

#include "commands/coordination/sequences.h"
#include "resp/answer.h"
#include "resp/handlers/handlers.h"
#include "world/deadline.h"

namespace distkv::resp {

// Returns null if there is no room.
Sequences::Block* Sequences::find_or_add(KeyspaceId keyspace, ByteView name) {
    const MonoTime now = service_.world().mono_now();
    if (now >= sweeps_from_) {
        sweeps_from_ = now + kLapsesAfter;
        std::erase_if(blocks_, [now](const auto& each) {
            return each.second.callers == 0 && now >= each.second.lapses;
        });
    }
    std::pair key(keyspace, Bytes(name));
    if (blocks_.size() >= kBlocksMax && !blocks_.contains(key)) {
        return nullptr;
    }
    return &blocks_.try_emplace(std::move(key), service_.world().scheduler()).first->second;
}

Task<Result<Sequences::Number>> Sequences::next(model::Context context, ByteView name) {
    Block own(service_.world().scheduler());
    Block* const shared = find_or_add(context.keyspace, name);
    Block& block = shared != nullptr ? *shared : own;
    struct Calling {
        Block& block;
        ~Calling() { --block.callers; }
    };
    ++block.callers;
    const Calling calling{block};
    while (block.left == 0 || service_.world().mono_now() >= block.lapses) {
        if (block.is_leasing) {
            co_await block.leased.wait();
        } else {
            CO_TRY(co_await renew(block, context, name));
        }
    }
    --block.left;
    co_return Number{block.last.value - static_cast<std::int64_t>(block.left),
                     block.last.leased_at};
}

// A block that was used up in time is followed by one of twice its size.
Task<Result<void>> Sequences::renew(Block& block, model::Context context, ByteView name) {
    struct Leasing {
        Block& block;
        ~Leasing() {
            block.is_leasing = false;
            block.leased.wake_all();
        }
    };
    block.is_leasing = true;
    const Leasing leasing{block};
    const bool was_quick = service_.world().mono_now() < block.lapses;
    const std::uint64_t size =
        std::min(std::max(was_quick ? 2 * block.size : 1, block.callers), kBlockSizeMax);
    context.level =
        // Even at level none, since all clients of the node share the block.
        model::Level::kStrong;
    context.write_level = model::WriteLevel::kStrong;
    std::vector<model::Op> ops{commands::lease_of(name, size)};
    const model::Reply reply =
        CO_TRY(co_await service_.cluster().keys().run(std::move(context), std::move(ops), {}));
    const auto& answer = reply.answers.at(0).answer;
    if (const auto* const refusal = std::get_if<Error>(&answer)) {
        co_return std::unexpected(*refusal);
    }
    const ByteView line = std::get<model::MaybeBytes>(answer).value();  // ":12\r\n"
    block.last = {base::to_number<std::int64_t>(line.substr(1, line.size() - 3)).value(), reply.at};
    block.size = size;
    block.left = MUTANT(ids_reuse_a_block) ? size + 1 : size;
    block.lapses = service_.world().mono_now() + kLapsesAfter;
    ++service_.counters().blocks_leased;
    co_return Result<void>();
}

void Sequences::lapse_all(KeyspaceId keyspace) {
    for (auto& [key, block] : blocks_) {
        if (key.first == keyspace) {
            block.lapses = {};
        }
    }
}

// ---- The commands ID and SEQUENCE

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
Task<void> answer::id(Turn& turn) {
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

Task<void> answer::sequence(Turn& turn) {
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

}  // namespace distkv::resp
