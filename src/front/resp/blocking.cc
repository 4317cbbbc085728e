// How a connection waits in a blocking command, through CLIENT PAUSE, and for its user's rate.
#include "commands/blocking.h"

#include "consistency/need.h"
#include "model/slot.h"
#include "resp/answer.h"
#include "resp/command_table.h"
#include "resp/connection.h"
#include "resp/handlers/handlers.h"
#include "resp/pause.h"
#include "resp/session.h"
#include "world/deadline.h"

namespace distkv::resp {

using Release = Waiters::Waiter::Release;

namespace {

constexpr std::uint64_t kForeverMs = std::uint64_t{1} << 40;  // 35 years.

// The shortest wait of a client that exceeds its rate. A slowed pipeline thus proceeds in batches.
// It loses no throughput by that, because its allowance accumulates during the wait.
constexpr Duration kSlowedAtLeast = std::chrono::milliseconds(10);

WaitingLines::Kind kind_of(const Command& command) {
    return command.group == "stream" ? WaitingLines::Kind::kStream
           : command.group == "list" ? WaitingLines::Kind::kList
                                     : WaitingLines::Kind::kSortedSet;
}

// Commands that CLIENT PAUSE WRITE holds although they lack the write flag. PFCOUNT is among them
// for compatibility: in Redis it writes.
constexpr ByteView kMayWrite[] = {"commit", "explain", "pfcount", "with"};

// A script may write unless it has declared `no-writes`, which its plan shows.
bool may_write(const Command& command, const Plan& plan) {
    return command.group == "scripting" && !plan.ops.empty()
               ? plan.writes()
               : (command.flags & flag::kWrite) != 0 ||
                     std::ranges::count(kMayWrite, command.name) > 0;
}

bool may_write(const Turn& turn) {
    if (turn.command.name == "exec" && turn.client.transaction) {
        return std::ranges::any_of(turn.client.transaction->queue, [](const Queued& each) {
            return may_write(*each.command, each.plan);
        });
    }
    Plan plan;
    if (turn.command.group == "scripting" && is_planned(turn.command) && !make_plan(turn, plan)) {
        plan.clear();
    }
    return may_write(turn.command, plan);
}

}  // namespace

void Pause::begin(Duration length, bool holds_reads) {
    until_ = world_.mono_now() + std::max(length, left());
    holds_reads_ = holds_reads_ || holds_reads;
}

void Pause::lift() {
    until_.reset();
    holds_reads_ = false;
    lifted_.wake_all();
}

Duration Pause::left() {
    const MonoTime now = world_.mono_now();
    if (until_ && *until_ <= now) {
        lift();
    }
    return until_.value_or(now) - now;
}

// CLIENT UNPAUSE is never held. Redis holds it too, but then only a restart can end a pause that
// was set too long by mistake.
bool Pause::holds(const Turn& turn) {
    return left() > Duration::zero() &&
           (holds_reads_ ? turn.command.name != "client|unpause" : may_write(turn));
}

Task<Result<void>> Pause::await_lift() {
    if (until_) {
        co_await lifted_.wait();
    }
    co_return Result<void>();
}

Task<void> Pause::await_end() {
    static_cast<void>(co_await world::with_deadline(world_.scheduler(), *until_, await_lift()));
}

// CLIENT PAUSE applies only to RESP connections, so that an operator can still work over HTTP.
bool RespSession::is_held_by_pause(const Command& command, wire::RespArguments words) {
    wire::RespWriter out(replies_, client_.version);
    return client_.outer == nullptr &&
           service_.pause().holds({service_, client_, command, words, out});
}

// Waits until the pause no longer holds the command. Returns false if the connection is to be
// closed; a node that is stopping does not wait for the pause. If the client disconnects meanwhile,
// its command is dropped, since the client may have sent it to another node by now.
Task<bool> RespSession::sit_out_pause(const Command& command, wire::RespArguments words) {
    if (!co_await send() || leaving_) {
        co_return false;
    }
    become_idle();
    world::Scope watching(service_.world().scheduler());
    watching.spawn("watch_client", watch_client([this] { cancel(); }));
    sits_out_pause_ = true;
    while (is_paused(command, words)) {
        co_await service_.pause().await_end();
    }
    sits_out_pause_ = false;
    idle_ = false;
    stopwatch_.received(service_.world());
    co_return true;
}

// Charges the next command to its user's request rate, and returns whether it has to wait. The
// commands of an HTTP request were all charged before the first of them ran.
bool RespSession::must_slow_down() {
    if (client_.outer != nullptr || !client_.login) {
        return false;
    }
    const auto wait = client_.login.take_requests(1, time::kDefaultTimeout);
    delay_ = wait ? std::optional(*wait) : std::nullopt;
    return delay_ != Duration::zero();
}

// Answers the earlier commands, and waits. Returns false if the connection is to be closed: no
// command may run behind one that was refused.
Task<bool> RespSession::slow_down() {
    World& world = service_.world();
    const MonoTime due =
        world.mono_now() + std::max(delay_.value_or(kSlowedAtLeast), kSlowedAtLeast);
    if (!pipeline_.is_empty() && !co_await answer_pipeline()) {
        co_return false;
    }
    if (!delay_) {
        wire::RespWriter out(replies_, client_.version);
        out.error("TRYAGAIN " + client_.login.too_many_requests());
        service_.count_errors(out);
        co_return false;
    }
    if (!co_await send() || leaving_) {
        co_return false;
    }
    become_idle();
    co_await world.sleep_until(due);
    idle_ = false;
    stopwatch_.received(world);
    co_return true;
}

// Runs a blocking command: tries it, waits for one of its keys to change, and tries again. The
// timeout only ends a wait, never an attempt, because an attempt that is abandoned may already have
// removed an element, which would then be lost.
Task<void> RespSession::block(Turn& turn) {
    if (client_.outer != nullptr && client_.outer->has_hung_up && plan_.writes()) {
        turn.out.null_array();
        co_return;
    }
    const MonoTime began = service_.world().mono_now();
    model::Op& op = plan_.ops.front();
    std::vector<ByteView> keys = command_->keys.in(turn.words);
    std::vector<Bytes> destination;
    if (command_->name == "blmove" || command_->name == "brpoplpush") {
        destination.emplace_back(keys.back());
        // Waiting on the destination as well would use up another client's wake-up.
        keys.pop_back();
    }
    Waiters::Waiter waiter(
        service_.waiters(),
        {.client = client_.id,
         .wanted = {client_.keyspace->id, {keys.begin(), keys.end()}, kind_of(*command_)},
         .takes = plan_.writes()});
    client_.blocked_in = &turn;
    has_timeout_ = false;
    world::Scope watching(service_.world().scheduler());
    for (bool is_first = true;; is_first = false) {
        const Result<model::Done> done = co_await attempt(turn, waiter);
        if (!done) {
            say_failure(turn, done.error(), plan_.writes());
            co_return;
        }
        learn(client_, op.action, model::slot_of(op.key), *done);
        const auto* const answer = std::get_if<model::MaybeBytes>(&done->reply.answer);
        if (answer != nullptr && *answer && done->reply.did_nothing) {
            if (consistency::is_scratch(level_of(client_))) {
                turn.out.error(consistency::needs_replicas("waiting for a key").error().detail);
                co_return;
            }
            commands::Wait wait =
                commands::decode_blocked(**answer).value_or(commands::Blocked()).wait;
            auto& call = std::get<model::Call>(op.action);
            call.has_waited = true;
            if (!wait.words.empty()) {
                call.words = model::CallWords::of(wait.words);
            }
            if (is_first) {
                watching.spawn("watch_client",
                               watch_client([&waiter] { waiter.release(Release::kClientIsGone); }));
            }
            has_timeout_ = wait.timeout_ms > 0;
            const std::uint64_t ms = std::min(wait.timeout_ms - 1, kForeverMs) + 1;
            const MonoTime due = began + std::chrono::milliseconds(ms);
            if (co_await await_keys(waiter, due)) {
                if (!has_lost_certificate(client_, stream_)) {
                    continue;
                }
                client_.closing = true;
            }
        } else if (answer != nullptr) {
            waiter.served(!model::is_wide(op) && done->reply.version == model::Version());
            if (!destination.empty()) {
                co_await service_.waiters().offer(client_.keyspace->id, std::move(destination));
            }
        }
        if (answer != nullptr && done->reply.did_nothing &&
            waiter.released() == Release::kAsError) {
            turn.out.error("UNBLOCKED client unblocked via CLIENT UNBLOCK");
        } else if (!client_.closing) {
            plan_.say({.of = {&done->reply, 1}, .at = done->at}, turn.out);
        }
        co_return;
    }
}

Task<Result<model::Done>> RespSession::attempt(Turn& turn, Waiters::Waiter& waiter) {
    service_.tracking().note_reads(client_, plan_.ops);
    // This fails if a view was dropped.
    model::Context context = CO_TRY(context_of(turn, plan_.ops));
    CO_TRY(co_await waiter.begin_attempt(context));
    auto results = co_await service_.cluster().keys().run_each(context, plan_.ops);
    co_return std::move(results.front());
}

// Returns true if the command is to be tried again.
Task<bool> RespSession::await_keys(Waiters::Waiter& waiter, MonoTime due) {
    waiter.found_nothing();
    // A change of rights releases only clients that are blocked, which this one was not during its
    // first attempt.
    if (const Turn& turn = *client_.blocked_in;
        client_.permit.check(command_table(), turn.command, turn.words)) {
        waiter.release(Release::kClientIsGone);
    }
    stopwatch_.sent(service_.world(), service_.counters());
    client_.closing = !co_await send() || leaving_ || client_.closing;
    if (!client_.closing) {
        due = client_.outer == nullptr ? due : std::min(due, client_.outer->blocks_until);
        become_idle();
        static_cast<void>(
            co_await world::with_deadline(service_.world().scheduler(), due, waiter.wait()));
        idle_ = false;
        stopwatch_.received(service_.world());
    }
    client_.closing = client_.closing || waiter.released() == Release::kClientIsGone;
    co_return !client_.closing && waiter.released() == Release::kNo &&
        service_.world().mono_now() < due;
}

// Keeps reading from the socket while a command waits, in order to notice a disconnect: a client
// that has gone must not take an element. Requests that arrive meanwhile are kept for later.
Task<void> RespSession::watch_client(std::function<void()> on_gone) {
    while (early_.size() < kEarlyBytesMax) {
        const auto received = co_await stream_.read(kReadBytes);
        if (!received || received->empty()) {
            on_gone();
            co_return;
        }
        service_.statistics().traffic.count_read(*received, decoder_.pending() + early_.size());
        early_ += *received;
    }
}

Task<void> answer::client_unblock(Turn& turn) {
    const auto id = integer_in(turn.words[2]);
    const bool as_error = turn.words.size() == 4 && says(turn.words[3], "ERROR");
    if (turn.words.size() > 4) {
        turn.out.error(kSyntaxError);
    } else if (turn.words.size() == 4 && !as_error && !says(turn.words[3], "TIMEOUT")) {
        turn.out.error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    } else if (!id) {
        turn.out.error(kNotAnInteger);
    } else {
        const auto client = static_cast<std::uint64_t>(*id);
        const auto release = [=](RespService& there) {
            Waiters::Waiter* const waiter = there.waiters().find(client);
            if (waiter != nullptr) {
                waiter->release(as_error ? Release::kAsError : Release::kAsTimeout);
            }
            return waiter != nullptr ? 1 : 0;
        };
        const base::ReactorId its = turn.service.sessions().reactor_of(client);
        turn.out.integer((co_await turn.service.reactors().ask(its, release)).value_or(0));
    }
}

}  // namespace distkv::resp
