// Steps 1 and 2 for a *large* request: one that would hold the reactor for too long (decision 56).
// It runs on a fiber, which pauses after each half millisecond of work. Its locks keep its keys as
// they are meanwhile, and steps 3 and 4 check that it has kept them.
//
// A run can also wait for a cell that it misses. But the stamps of a write must be above those of
// all its keys, and a script finds its keys only as it goes. So a *locking run* comes first, with
// stamps far ahead, whose only purpose is to find the keys and lock them. A request that only reads
// has no stamps, so the result of its locking run is used as it is.

#include "partition/state/spans.h"
#include "txn/attempt.h"
#include "txn/key_pages.h"
#include "world/fiber.h"

namespace distkv::txn {

using partition::Wanted;

namespace {

constexpr std::uint64_t kWorkOfStep = 400;
constexpr std::uint64_t kWorkOfFetch = 12;
constexpr std::uint64_t kWorkOfRunMax = 20'000'000;

// One fetch of what a run has missed.
constexpr std::size_t kPageBytes = std::size_t{1} << 20;
constexpr std::size_t kPageBytesOfName = kPageBytes / 512;  // At least.

// At first a run goes on past the cells of other nodes, so that one round trip brings many. After
// this many runs, each cell evidently names the next, and the run waits for it.
constexpr std::uint64_t kGuessingRunsMax = 12;

constexpr Duration kLockingRunAhead = std::chrono::hours(1);

// The attempt holds its locks while it waits for a list of keys. Its coordinator tries again.
constexpr Duration kListingTimeout = std::chrono::seconds(4);

WantedKeys take_page(WantedKeys& all) {
    WantedKeys page;
    std::size_t bytes = 0;
    const auto count = [&bytes](std::size_t more) { bytes += std::max(more, kPageBytesOfName); };
    while (!all.empty() && bytes < kPageBytes) {
        auto& [key, rest] = *all.begin();
        Wanted& part = page[key] = {.has_core = rest.has_core,
                                    .whole_up_to = rest.has_core ? 0 : rest.whole_up_to};
        count(key.size());
        if (!rest.trials.empty() && model::bytes_of(rest.trials[0]) < kPageBytes) {
            count(model::bytes_of(part.trials.emplace_back(std::move(rest.trials[0]))));
        }
        rest.trials.clear();
        for (; !rest.elements.empty() && bytes < kPageBytes; rest.elements.pop_back()) {
            count(part.elements.emplace_back(std::move(rest.elements.back())).second.size());
        }
        if (rest.elements.empty()) {
            all.erase(all.begin());
        }
    }
    return page;
}

// Frees the keys of a large request with pauses, since freeing them at once would hold the reactor.
// Another thread would not help: the allocator hands each block back to the reactor, which then
// takes in all of them at once.
template <class Keys, class ElementsOf>
Task<void> free_in_steps(World& world, Keys keys, ElementsOf elements_of) {
    for (std::uint64_t freed = 1; !keys.empty(); ++freed) {
        if (auto& elements = std::invoke(elements_of, keys.begin()->second); elements.empty()) {
            keys.erase(keys.begin());
        } else {
            elements.erase(elements.begin());
        }
        if (freed % kWorkOfStep == 0) {
            co_await world.pace(world::Share::kHalf);
        }
    }
}

}  // namespace

// All of this runs on the fiber.
class Attempt::Steps final : public FetchedKeys::Waits {
public:
    Steps(Attempt& attempt, world::Fiber& fiber) : attempt_(attempt), fiber_(fiber) {
        attempt_.fetched_.set_waits(this, attempt_.lists_by_pages(*attempt_.batch().front()));
    }
    ~Steps() { attempt_.fetched_.set_waits(nullptr); }
    Steps(const Steps&) = delete;
    Steps& operator=(const Steps&) = delete;

    Result<void> evaluate() {
        TRY(await(attempt_.fetch({{Bytes(request_.first_key()), {}}})));
        while (!TRY(run())) {
            TRY(fetch_missing());
        }
        CHECK(!is_locking_run_ || !request_.writes(), "a locking run has stamps hours ahead");
        TRY(await(free_in_steps(world_, pages_.release(), std::identity())));
        Result<model::Reply>& reply = attempt_.replies_.front();
        work_ = 0;
        attempt_.shares_ = TRY(attempt_.take_shares(reply && request_.writes()));
        const Hlc first = attempt_.start_.first.hlc;
        const bool stays =
            is_locking_run_ || TRY(partition::stays_in_tick(first, attempt_.run_->last().hlc));
        CHECK(stays, "a run begins with a tick");
        return {};
    }

private:
    // Runs the request once. Returns whether its result can be used: it has missed nothing, and if
    // it writes, its stamps are real ones and above all that it has read.
    Result<bool> run() {
        CHECK(!attempt_.has_prepared_, "the owners have the changes of an earlier run");
        if (attempt_.run_) {
            TRY(await(free_in_steps(world_, attempt_.run_->release(), &commands::OpenKey::parts)));
        }
        is_locking_run_ = std::exchange(needs_locking_run_, false) || !request_.writes();
        attempt_.floor_ = partition::end_of_tick(std::max(attempt_.floor_, attempt_.start_.now));
        attempt_.prepare_start();
        Run::Start start = attempt_.start_;
        start.is_large = true;
        start.notified = notified_ = start.notified;
        if (is_locking_run_) {
            start.seen.raise({start.first.hlc.ahead_by(kLockingRunAhead), start.first.origin});
            start.first.hlc = start.first.hlc.ahead_by(2 * kLockingRunAhead);
        }
        ++runs_;
        work_ = peeked_bytes_ = 0;
        is_below_pages_ = false;
        attempt_.run_ = std::make_unique<Run>(attempt_.fetched_, start);
        attempt_.replies_.clear();
        attempt_.replies_.push_back(attempt_.run_->add(request_));
        TRY(check_unfailed());
        return pages_.end_run() && !needs_locking_run_ &&
               !((is_locking_run_ || is_below_pages_) && request_.writes()) &&
               attempt_.fetched_.missing().empty() && start.now == attempt_.start_.now;
    }

    Result<void> fetch_missing() {
        if (const auto silence = attempt_.silence_among_missing()) {
            return std::unexpected(*silence);
        }
        for (WantedKeys missing = attempt_.fetched_.take_missing(); !missing.empty();) {
            ++attempt_.counts_.fetches;
            TRY(await(pause()));
            TRY(await(attempt_.fetch(take_page(missing))));
        }
        return {};
    }

    Result<void> spend(std::uint64_t work) override {
        TRY(check_unfailed());
        const std::uint64_t before = std::exchange(work_, work_ + work);
        if (work_ > kWorkOfRunMax || peeked_bytes_ > base::limits::kBytesReadMax) {
            return base::fail(Errc::kInvalid, "the request does too much work; split it");
        }
        return before / work_of_step_ == work_ / work_of_step_ ? Result<void>() : await(pause());
    }

    std::optional<crdt::KeyState> peek(const model::KeyName& name,
                                       const partition::ElementName& element) override {
        const auto group = home_here(name);
        if (!group) {
            return std::nullopt;
        }
        const Owner& owner = attempt_.owner_at(attempt_.partition_of(name.slot));
        auto cells = attempt_.parts_.partitions.participant.peek(*group, owner.call.attempt,
                                                                 owner.hold, name, element);
        for (const crdt::Effect& each : cells ? cells->all() : crdt::KeyState::Group()) {
            peeked_bytes_ += each.cell.value.size();
        }
        return cells;
    }

    Result<void> miss(const model::KeyName& name, Wanted wanted) override {
        if (!wanted.has_core && !is_locking_run_) {
            needs_locking_run_ = true;
            return base::fail(Errc::kInvalid, "not locked");
        }
        if (!home_here(name) && runs_ <= kGuessingRunsMax) {
            return {};
        }
        world_.mark(world::Mark::kFetchedInRun);
        TRY(await(attempt_.fetch({{name.key, std::move(wanted)}})));
        return spend(kWorkOfFetch);
    }

    Result<commands::ListedKeys> list_keys(SlotId from, std::uint64_t count) override {
        return pages_.list(attempt_.run_->workspace(), from, count);
    }
    Result<commands::CountedKeys> count_keys() override {
        return pages_.count(attempt_.run_->workspace());
    }

    [[nodiscard]] model::Context for_pages() const {
        return {.keyspace = attempt_.keyspace_,
                .budget = time::Budget::starting(world_.mono_now(), kListingTimeout)};
    }

    // Waits for a page or a count. The request is stamped above the writes that it shows. An error
    // fails the attempt, so no script can catch it and go on.
    template <class Page>
    Result<Page> await_page(Task<Result<Page>> asking) {
        Page page;
        const auto take = [&]() -> Task<Result<void>> {
            page = CO_TRY(co_await std::move(asking));
            co_return attempt_.raise_floor(page.at, attempt_.latest_here(), std::nullopt);
        };
        const auto take_or_fail = [&]() -> Task<void> {
            if (Result<void> taken = co_await take(); !taken) {
                attempt_.fail_here(std::move(taken).error());
            }
        };
        ++attempt_.counts_.fetches;
        TRY(await(take_or_fail()));
        attempt_.shown_ = std::max(attempt_.shown_, page.at);
        is_below_pages_ = is_below_pages_ || page.at >= attempt_.start_.first.hlc;
        return page;
    }

    // Other scripts run during the pauses of this one.
    lua::Interpreter& interpreter() override { return interpreter_; }

    [[nodiscard]] std::optional<GroupId> home_here(const model::KeyName& name) const {
        return attempt_.failure_
                   ? std::nullopt
                   : attempt_.parts_.coordinator.led_here(attempt_.keyspace_, name.slot);
    }

    Task<void> pause() {
        co_await world_.pace(world::Share::kHalf);
        if (attempt_.batch().front()->is_given_up(world_.mono_now())) {
            attempt_.fail_here({Errc::kRetry, "its client has gone"});
        }
    }

    Result<void> await(Task<void> task) {
        if (!attempt_.failure_ && !fiber_.await(std::move(task))) {
            attempt_.fail_here({Errc::kRetry, "the node stops"});
        }
        return check_unfailed();
    }

    // Ends the run of an attempt that has failed. The code is kInvalid, because commands take
    // kRetry for a missing cell and go on. No client sees this error: the first failure counts.
    [[nodiscard]] Result<void> check_unfailed() const {
        return attempt_.failure_ ? base::fail(Errc::kInvalid, "it has failed") : Result<void>();
    }

    Attempt& attempt_;
    world::Fiber& fiber_;
    World& world_ = attempt_.parts_.world;
    const model::Request& request_ = attempt_.batch().front()->request;
    const std::uint64_t work_of_step_ =
        std::min(kWorkOfStep, attempt_.parts_.partitions.replicas.options().work_at_once);
    lua::Interpreter interpreter_{[this] { return world_.mono_now(); }};
    Bytes notified_;  // The setting may change during a pause.
    std::uint64_t runs_ = 0;
    coordinator::Coordinator& coordinator_ = attempt_.parts_.coordinator;
    KeyPages pages_{attempt_.fetched_,
                    {.page =
                         [this](model::ScanPlace from, std::uint64_t keys_min) {
                             return await_page(coordinator_.scan(for_pages(), from, keys_min));
                         },
                     .count = [this] { return await_page(coordinator_.count_keys(for_pages())); }}};

    // Of the present run:
    std::uint64_t work_ = 0;
    std::size_t peeked_bytes_ = 0;
    bool is_locking_run_ = false;
    bool is_below_pages_ = false;     // A page has shown a write that is later than its stamps.
    bool needs_locking_run_ = false;  // It has ended at a key that is not locked.
};

Task<void> Attempt::evaluate_large() {
    CHECK(batch().size() == 1);
    ++counts_.large;
    world::Scope meanwhile(parts_.world.scheduler());
    if (!MUTANT(txn_large_lets_locks_lapse)) {
        meanwhile.spawn("keep_locks", keep_locks());
    }
    co_await world::Fiber::run([this](world::Fiber& fiber) {
        if (Result<void> evaluated = Steps(*this, fiber).evaluate(); !evaluated) {
            fail_here(std::move(evaluated).error());
        }
    });
    explain(began_, {.kind = model::StepKind::kFetched, .count = owners_.size()});
}

void Attempt::free_keys(world::Scope& scope) {
    if (is_large_ && run_) {
        const auto elements_of = [](auto& key) -> auto& { return key.cells.elements; };
        scope.spawn("free", free_in_steps(parts_.world, fetched_.release(), elements_of));
        scope.spawn("free",
                    free_in_steps(parts_.world, run_->release(), &commands::OpenKey::parts));
    }
}

// A fetch of no keys renews the locks. If it fails, a later step finds them lost.
Task<void> Attempt::keep_locks() {
    constexpr Duration kEvery = partition::kLockLapse / 4;
    const auto renew = [this](partition::TxnCall call, time::Budget budget) -> Task<void> {
        static_cast<void>(co_await parts_.coordinator.ask_partition(std::move(call), budget));
    };
    for (world::Scope calls(parts_.world.scheduler());;) {
        co_await parts_.world.sleep_for(kEvery);
        const auto budget = time::Budget::starting(parts_.world.mono_now(), kEvery);
        for (const auto& [slot, owner] : owners_) {
            calls.spawn("renew", renew({.keyspace = keyspace_,
                                        .slot = slot,
                                        .attempt = options_.id,
                                        .step = partition::Fetch{.hold = owner.hold}},
                                       budget));
        }
    }
}

}  // namespace distkv::txn
