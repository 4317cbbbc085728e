#include "peer/calls.h"

#include "world/deadline.h"

namespace distkv::peer {

using world::Address;

namespace {

constexpr std::size_t kLargeBytes = std::size_t{64} << 10;

// More questions than one start ever asks, and far less than the gap between two random starts.
constexpr std::uint64_t kOfOneStart = std::uint64_t{1} << 40U;

std::uint64_t distance(std::uint64_t one, std::uint64_t other) {
    return one > other ? one - other : other - one;
}

}  // namespace

struct Calls::Waiting {
    Waiting(Calls& owner, Address asked, std::uint64_t its_number)
        : calls(owner), to(asked), number(its_number), answered(owner.world_.scheduler()) {
        calls.waiting_[number] = this;
    }
    ~Waiting() { calls.waiting_.erase(number); }
    Waiting(const Waiting&) = delete;
    Waiting& operator=(const Waiting&) = delete;

    Task<Result<Bytes>> outcome_of() {
        while (!outcome) {
            co_await answered.wait();
        }
        co_return *std::move(outcome);
    }

    Calls& calls;
    Address to;
    std::uint64_t number;
    MonoTime since = calls.world_.mono_now();
    std::optional<Result<Bytes>> outcome;
    world::Signal answered;
};

Calls::Calls(World& world, world::Switchboard& switchboard)
    : world_(world),
      // An answer to a question of an earlier start must not fit one of this start.
      last_number_(MUTANT(calls_number_from_one) ? 0 : world.rng().next() >> 1U),
      serving_(std::in_place, world.scheduler()) {
    switchboard.connect(world::FrameFormat::kCalls,
                        [this](const world::Frame& frame) { receive(frame); });
    serve(Service::kPassOn,
          [this](Call& call, Bytes body) { return pass_on(call, std::move(body)); });
    serve(Service::kForAnother,
          [this](Call& call, Bytes body) { return serve_another(call, std::move(body)); });
}

void Calls::serve(Service service, Handler handler) {
    Handler& place = handlers_.at(static_cast<std::size_t>(service));
    CHECK(!place);
    place = std::move(handler);
}

Task<Result<Bytes>> Calls::ask(Address to, Service service, Bytes body, Duration timeout,
                               About about) {
    RelayedCall call{.other = to, .service = service, .body = std::move(body)};
    return guard_.applies(about)
               ? ask_guarded(std::move(call), timeout, {about.begin(), about.end()})
               : ask_by(detour_(to, any_), std::move(call), timeout);
}

Task<Result<Bytes>> Calls::ask_by(std::optional<Address> third, RelayedCall call,
                                  Duration timeout) {
    return third ? ask_directly(*third, Service::kPassOn, encode(call), timeout)
                 : ask_directly(call.other, call.service, std::move(call.body), timeout);
}

Task<Result<Bytes>> Calls::ask_guarded(RelayedCall call, Duration timeout,
                                       std::vector<GroupId> about) {
    const Address to = call.other;
    const Service service = call.service;
    if (const Result<void> here = guard_.check(world_.node(), about); !here) {
        guard_.note(world_.node(), service, about, {.refused = 1});
        co_return std::unexpected(here.error());
    }
    if (!guard_.check(to.node, about)) {  // Its replica is on its way out.
        guard_.note(to.node, service, about, {.refused = 1});
        co_return fail(Errc::kRetry, "node " + to_string(to.node) + " is outside the pin");
    }
    const auto third = detour_(to, [&](Address relay) {
        return guard_.check(relay.node, about).has_value() || MUTANT(calls_detour_anywhere);
    });
    const NodeId next = third.value_or(to).node;
    guard_.note(next, service, about, {.calls = 1, .sent_bytes = call.body.size()});
    Result<Bytes> answer = co_await ask_by(third, std::move(call), timeout);
    guard_.note(next, service, about, {.received_bytes = answer ? answer->size() : 0});
    co_return answer;
}

// The relay takes no detour of its own, or a question could circle for ever.
Task<Result<Bytes>> Calls::pass_on(const Call& call, Bytes body) {
    RelayedCall relayed = CO_TRY(decode_relayed_call(body));
    const Address to = std::exchange(relayed.other, call.from);
    if (has_detour(to)) {
        co_return fail(Errc::kRedirect, "no route to node " + to_string(to.node));
    }
    co_return co_await ask_directly(to, Service::kForAnother, encode(relayed),
                                    call.budget.left(world_.mono_now()));
}

Task<Result<Bytes>> Calls::serve_another(Call& call, Bytes body) {
    RelayedCall relayed = CO_TRY(decode_relayed_call(body));
    const Handler& handler = handlers_.at(static_cast<std::size_t>(relayed.service));
    if (!handler) {
        co_return fail(Errc::kRetry, "this node has no such service");
    }
    call.service = relayed.service;
    call.from = relayed.other;
    co_return co_await handler(call, std::move(relayed.body));
}

Result<void> Calls::will_carry(Call& call, About about) const {
    call.about.assign(about.begin(), about.end());
    const Result<void> allowed = check_way_back(call, Errc::kRetry);
    if (!allowed) {
        call.about.clear();  // The answer is this refusal, which anyone may see.
    }
    return allowed;
}

Result<void> Calls::check_way_back(const Call& call, Errc code) const {
    if (!guard_.applies(call.about)) {
        return {};
    }
    for (const NodeId node : {call.from.node, call.via}) {
        if (!guard_.check(node, call.about)) {
            guard_.note(node, call.service, call.about, {.refused = 1});
            return fail(code, "node " + to_string(node) + " is outside the pin");
        }
    }
    return {};
}

Task<Result<Bytes>> Calls::ask_directly(Address to, Service service, Bytes body, Duration timeout) {
    if (shares_connections_ && to.node != world_.node()) {
        const base::ReactorId exit{to.reactor.value % world_.reactor_count()};
        if (exit != world_.reactor()) {
            return ask_through(exit, {.other = to, .service = service, .body = std::move(body)},
                               timeout);
        }
    }
    return ask_from_here(to, service, std::move(body), timeout);
}

// That reactor may be stuck. It must not send the question after the asker has given up.
Task<Result<Bytes>> Calls::ask_through(base::ReactorId exit, RelayedCall call, Duration timeout) {
    const MonoTime due = world_.mono_now() + timeout;
    auto work = [due, call = std::move(call)](Calls& there) mutable -> Task<Result<Bytes>> {
        const Duration left = due - there.world_.mono_now();
        if (left <= Duration::zero()) {
            co_return fail(Errc::kRetry, "an event loop thread of this node is overloaded");
        }
        co_return co_await there.ask_from_here(call.other, call.service, std::move(call.body),
                                               left);
    };
    co_return co_await world::with_deadline(world_.scheduler(), due,
                                            reactors_.ask(exit, std::move(work)));
}

Task<Result<Bytes>> Calls::ask_from_here(Address to, Service service, Bytes body,
                                         Duration timeout) {
    Waiting waiting(*this, to, ++last_number_);
    const Question question{
        .number = waiting.number, .service = service, .timeout = timeout, .body = std::move(body)};
    const Result<void> sent = send(to, encode(question));
    if (!sent) {
        co_return fail(sent.error().code == Errc::kInvalid ? Errc::kInvalid : Errc::kRetry,
                       sent.error().detail);
    }
    ++counts_.asked;
    Result<Bytes> outcome = co_await world::with_deadline(
        world_.scheduler(), waiting.since + timeout, waiting.outcome_of());
    counts_.unanswered += waiting.outcome || outcome ? 0 : 1;
    co_return outcome;
}

void Calls::receive(const world::Frame& frame) {
    Result<CallFrame> call = decode_call(frame.payload);
    if (!call) {
        ++counts_.refused;
        world_.mark(world::Mark::kFrameMalformed);
        return;
    }
    std::visit([&](auto& what) { take(frame.from, what); }, *call);
}

void Calls::take(Address from, Question& question) {
    if (!askers_[from].is_first(question.number) && !MUTANT(calls_serve_copies)) {
        ++counts_.repeated;
        return;
    }
    if (!handlers_.at(static_cast<std::size_t>(question.service))) {
        ++counts_.refused;
        send(from, {question.number, fail(Errc::kRetry, "this node has no such service")});
        return;
    }
    if (finishes_) {
        send(from, {question.number, fail(Errc::kRedirect, "this node is about to stop")});
        return;
    }
    if (serving_->size() >= base::limits::kCallsServedMax) {
        ++counts_.too_many;
        send(from, {question.number, fail(Errc::kRetry, "too many calls are being served")});
        return;
    }
    ++counts_.served;
    serving_->spawn("serve_call", answer(from, std::move(question)));
}

Task<void> Calls::answer(Address from, Question question) {
    const Handler& handler = handlers_.at(static_cast<std::size_t>(question.service));
    Call call{.service = question.service,
              .from = from,
              .via = from.node,
              .budget = time::Budget::starting(world_.mono_now(), question.timeout)};
    auto outcome = co_await world::with_deadline(world_.scheduler(), call.budget.deadline(),
                                                 handler(call, std::move(question.body)));
    // An error is held back too, since it may name a key.
    if (const Result<void> allowed = check_way_back(call, Errc::kUnknown); !allowed) {
        outcome = std::unexpected(allowed.error());
    }
    send(from, {question.number, std::move(outcome)});
}

void Calls::give_up(Address silent) {
    for (const auto& [number, waiting] : waiting_) {
        if ((waiting->to == silent || world::control_address(waiting->to.node) == silent) &&
            !waiting->outcome) {
            waiting->outcome =
                fail(Errc::kUnknown, "node " + to_string(silent.node) + " fell silent");
            waiting->answered.wake_all();
        }
    }
}

std::set<NodeId> Calls::overdue(Duration after) const {
    const MonoTime now = world_.mono_now();
    std::set<NodeId> nodes;
    for (const auto& [number, waiting] : waiting_) {
        if (now - waiting->since > after && waiting->to.node != world_.node()) {
            nodes.insert(waiting->to.node);
        }
    }
    return nodes;
}

Task<Result<void>> Calls::finish() {
    finishes_ = true;
    co_await serving_->join();
    co_return Result<void>();
}

void Calls::send(Address to, const Answer& answer) {
    // If the outbox is full, the answer is lost: the asker times out with kUnknown.
    static_cast<void>(send(to, encode(answer)));
}

// Calls are unordered, so a large one goes aside: over an ocean it would delay heartbeats a second.
Result<void> Calls::send(Address to, Bytes frame) {
    return frame.size() > kLargeBytes ? world_.network().send_aside(to, std::move(frame))
                                      : world_.network().send(to, std::move(frame));
}

void Calls::take(Address from, Answer& answer) {
    const auto found = waiting_.find(answer.number);
    if (found == waiting_.end() || found->second->to != from || found->second->outcome) {
        return;
    }
    found->second->outcome = std::move(answer.outcome);
    found->second->answered.wake_all();
}

// ---- Duplicates

Once::Start& Once::start_of(std::uint64_t number) {
    const auto found = std::ranges::find_if(starts_, [&](const Start& start) {
        return start.newest != 0 && distance(start.newest, number) < kOfOneStart;
    });
    if (found != starts_.end()) {
        return *found;
    }
    std::ranges::rotate(starts_, starts_.end() - 1);
    starts_.front() = {.newest = number, .came = {}};
    return starts_.front();
}

bool Once::is_first(std::uint64_t number) {
    Start& start = start_of(number);
    if (number + kWindow <= start.newest) {
        return false;
    }
    if (number > start.newest + kWindow) {
        start.came.reset();
        start.newest = number;
    }
    for (; start.newest < number; ++start.newest) {
        start.came.reset((start.newest + 1) % kWindow);
    }
    const bool first = !start.came.test(number % kWindow);
    start.came.set(number % kWindow);
    return first;
}

}  // namespace distkv::peer
