#include "storage/versions_model_test.h"

#include "storage/buffer_pool.h"
#include "storage/change_set.h"
#include "storage/checksum.h"
#include "storage/key_change_test.h"
#include "storage/key_load.h"
#include "storage/scan.h"

namespace distkv::storage::versions {

using base::Rng;
using crdt::KeyState;
using crdt::Tag;
using model::KeyName;
using model::VersionVector;

namespace {

constexpr int kModelTriesMax = 400;
constexpr GroupId kGroup{7};

// What a step needs of a key, beside its core.
struct Want {
    std::vector<std::pair<Tag, Bytes>> elements = {};
    bool whole = false;
};

class ModelLife {
public:
    ModelLife(World& world, conformance::Stores& stores, Ledger& ledger)
        : world_(world),
          stores_(stores),
          ledger_(ledger),
          plan_(ledger.plan),
          names_(plan_.names()),
          rng_(Rng(ledger.seed).fork("life " + std::to_string(ledger.lives))) {}

    Task<void> run(std::size_t steps) {
        co_await reopen();
        for (std::size_t i = 0; i < steps && well(); ++i) {
            co_await step();
        }
        for (std::size_t i = 0; i < names_.size() && well(); ++i) {
            co_await check_key(names_[i]);
        }
        if (well()) {
            co_await check_sum();
        }
    }

private:
    [[nodiscard]] bool well() const { return ledger_.problems.empty() && engine_; }
    void count(const std::string& what) { ++ledger_.done[what]; }
    void problem(std::string what) {
        ledger_.problems.push_back("seed " + std::to_string(ledger_.seed) + ", life " +
                                   std::to_string(ledger_.lives) + ", after " +
                                   std::to_string(applied_) + ": " + std::move(what));
    }

    Task<void> step() {
        const auto drawn = rng_.below(1000);
        const KeyName name = names_[rng_.below(names_.size())];
        if (drawn < 400) {
            co_await apply();
        } else if (drawn < 500) {
            co_await check_key(name);
        } else if (drawn < 600) {
            co_await check_pool(name);
        } else if (drawn < 700) {
            co_await check_as_of(name);
        } else if (drawn < 740) {
            co_await check_scan();
        } else if (drawn < 900) {
            co_await check_history(name);
        } else if (drawn < 945) {
            co_await check_sum();
        } else if (drawn < 970) {
            co_await flush();
        } else if (drawn < 980) {
            static_cast<void>(co_await engine_->compact({}));
        } else if (drawn < 990) {
            co_await reopen();
        } else {
            co_await world_.sleep_for(1ms);
        }
    }

    // Calls `ask`, and prefetches the range that it reports missing, until nothing is missing.
    Task<void> until_there(std::function<Result<Range>()> ask) {
        for (int tries = 0; tries < kModelTriesMax && well(); ++tries) {
            const Result<Range> missing = ask();
            if (!missing) {
                problem(to_string(missing.error()));
                co_return;
            }
            if (missing->from.empty() && missing->until.empty()) {
                co_return;
            }
            count("would block");
            const auto fetched = co_await engine_->prefetch_ranges({*missing}, 1000, nullptr);
            if (!fetched) {
                problem("prefetch: " + to_string(fetched.error()));
            }
        }
        problem("it would block for ever");
    }

    // through() reads page by page, from `first` to the end. `read` says where the next page
    // starts.
    struct Turn {
        std::optional<Bytes> next;
        Range missing;
    };
    Task<void> through(Bytes first, std::function<Result<Turn>(const Bytes&)> read) {
        std::optional<Bytes> from = std::move(first);
        co_await until_there([&]() -> Result<Range> {
            Turn turn;
            while (from && turn.missing.from.empty()) {
                turn = TRY(read(*from));
                from = turn.next;
            }
            return std::move(turn.missing);
        });
    }

    Task<KeyState> load(std::function<Result<Load>()> attempt) {
        KeyState state;
        co_await until_there([&]() -> Result<Range> {
            Load loaded = TRY(attempt());
            if (!loaded.state) {
                return std::move(loaded.missing);
            }
            state = std::move(*loaded.state);
            return Range{};
        });
        co_return state;
    }

    Task<KeyState> load_as_of(KeyName name, VersionVector as_of) {
        co_return co_await load([&] { return load_key_as_of(*engine_, name, as_of, SIZE_MAX); });
    }

    Task<KeyState> load(KeyName name, Want want) {
        KeyState state = co_await load([&] { return load_core(*engine_, name); });
        if (want.whole) {
            KeyState whole = co_await load_as_of(name, plan_.seen_after(applied_));
            whole.summary = state.summary;  // The stored one, not one that is counted anew.
            co_return whole;
        }
        for (const auto& wanted : want.elements) {
            const KeyState part = co_await load(
                [&] { return load_element(*engine_, name, wanted.first, wanted.second); });
            std::ranges::for_each(part.all(), [&](const crdt::Effect& cell) { state.put(cell); });
        }
        co_return state;
    }

    // ---- opening and writing

    Task<void> reopen() {
        engine_.reset();
        auto opened = co_await stores_.open(world_, "versions");
        if (!opened) {
            problem("it does not open: " + to_string(opened.error()));
            co_return;
        }
        engine_ = std::move(*opened);
        ++ledger_.lives;
        const Bytes mark = co_await own_record(partition_key(kGroup));
        const auto index = base::to_number<std::uint64_t>(mark.empty() ? "0" : mark);
        if (!index || *index < ledger_.floor) {
            problem("it forgot what it had: " + mark);
            co_return;
        }
        count(*index < applied_ ? "arrivals lost" : "opened");
        applied_ = *index;
        pool_ = std::make_unique<BufferPool>(rng_.chance(500'000) ? 4000 : 1 << 20);
        for (const KeyName& name : names_) {
            truth_[name] = plan_.key_after(applied_, name, nullptr);
        }
    }

    Task<Bytes> own_record(Bytes key) {
        Bytes value;
        co_await until_there([&]() -> Result<Range> {
            Lookup found = TRY(engine_->get(key, nullptr));
            if (found.presence == Presence::kWouldBlock) {
                return Range{key, key + '\0'};
            }
            value = std::move(found.value);
            return Range{};
        });
        co_return value;
    }

    std::optional<KeyState> find_in_pool(const KeyName& name, const Want& want) {
        const auto has = [this](const PartName& part, KeyState& into) {
            return pool_->find(part, BufferPool::Which::kApplied, into) ==
                   BufferPool::Found::kApplied;
        };
        KeyState state;
        bool has_all = !want.whole && has(PartName::of(name), state);
        for (const auto& [tag, element] : want.elements) {
            KeyState part;
            has_all = has_all && has(PartName::of(name, tag, element), part);
            std::ranges::for_each(part.all(), [&](const crdt::Effect& cell) { state.put(cell); });
        }
        return has_all ? std::optional(state) : std::nullopt;
    }

    void keep_in_pool(const KeyName& name, const Want& want, const KeyState& loaded) {
        const auto keep = [&](const PartName& part) {
            KeyState cells;
            cells.summary = part.tag == PartName::kCore ? loaded.summary : crdt::Summary();
            for (const crdt::Effect& cell : loaded.all()) {
                const auto& [tag, element, owner] = cell.field;
                if (part ==
                    PartName::of(name,
                                 crdt::has_element(tag) ? crdt::value_tag(tag) : PartName::kCore,
                                 element)) {
                    cells.put(cell);
                }
            }
            pool_->keep(part, cells);
        };
        keep(PartName::of(name));
        for (const auto& [tag, element] : want.elements) {
            keep(PartName::of(name, tag, element));
        }
    }

    Task<void> apply() {
        if (applied_ == plan_.arrivals.size()) {
            co_return;
        }
        const Arrival& arrival = plan_.arrivals[applied_];
        Want want;
        for (const crdt::Effect& effect : arrival.effects) {
            want.whole |= effect.field.tag == Tag::kHeader && !effect.cell.clears.empty();
            if (crdt::has_element(effect.field.tag)) {
                want.elements.emplace_back(crdt::value_tag(effect.field.tag), effect.field.element);
            }
        }
        auto cached = find_in_pool(arrival.name, want);
        KeyState state;
        if (cached) {
            state = std::move(*cached);
        } else {
            state = co_await load(arrival.name, want);
        }
        if (!cached && !want.whole) {
            keep_in_pool(arrival.name, want, state);
        }
        ChangeSet changes;
        changes.keys.push_back(merge_into(state, arrival.name, arrival.effects));
        const auto decoded = decode_change_set(encode_change_set(changes), arrival.name.space);
        if (!decoded || *decoded != changes) {
            problem("a change set does not survive encoding");
        }
        if (!co_await write(to_batch(changes))) {
            co_return;
        }
        const Bytes encoded = encode_change_set(changes);
        std::vector<EncodedChange> split;
        EXPECT_TRUE(split_change_set(encoded, split));
        pool_->apply({}, {}, changes.keys.front().name.space, split);
        for (const crdt::Effect& effect : arrival.effects) {
            static_cast<void>(crdt::merge(truth_[arrival.name], effect));
        }
        count("applied");
    }

    // Writes the batch with the mark of the next arrival.
    Task<bool> write(Batch batch) {
        batch.put(partition_key(kGroup), std::to_string(applied_ + 1));
        for (int tries = 0; tries < kModelTriesMax; ++tries) {
            const auto done = engine_->apply(batch);
            if (done) {
                ++applied_;
                co_return true;
            }
            if (done.error().code != Errc::kRetry) {
                problem("apply: " + to_string(done.error()));
                co_return false;
            }
            co_await world_.sleep_for(1ms);
            if (tries == kModelTriesMax / 2) {
                static_cast<void>(co_await engine_->flush());
            }
        }
        problem("stalled for ever");
        co_return false;
    }

    Task<void> flush() {
        const std::size_t before = applied_;
        if (co_await engine_->flush()) {
            ledger_.floor = std::max(ledger_.floor, before);
            count("flushed");
        }
    }

    // ---- reading

    VersionVector random_moment() { return plan_.seen_after(rng_.below(applied_ + 1)); }

    Task<void> check_key(KeyName name) {
        const KeyState& truth = truth_[name];
        const KeyState whole = co_await load(name, {.whole = true});
        if (well() && content_of(whole) != content_of(truth)) {
            problem("a key has another content");
        }
        if (well() && whole.summary.live != truth.summary.live) {
            problem("a key's summary has another count");
        }
        const KeyState core = co_await load(name, {});
        if (well() && crdt::type_at(core, {}) != crdt::type_at(truth, {})) {
            problem("a key has another type");
        }
        if (well() && amounts_of(whole) != amounts_of(truth)) {
            problem("a key has other amounts");
        }
        count("keys checked");
    }

    Task<void> check_pool(KeyName name) {
        Want want;
        if (rng_.chance(500'000)) {
            want.elements.emplace_back(Tag::kMapField, Bytes());
        }
        const KeyState loaded = co_await load(name, want);
        const auto cached = find_in_pool(name, want);
        if (!well() || !cached) {
            keep_in_pool(name, want, loaded);
            co_return;
        }
        if (content_of(*cached) != content_of(loaded) ||
            cached->summary.live != loaded.summary.live) {
            problem("the buffer pool has another content than the engine");
        }
        count("pool checked");
    }

    Task<void> check_as_of(KeyName name) {
        const VersionVector at = random_moment();
        const KeyState past = co_await load_as_of(name, at);
        const KeyState truth = plan_.key_after(applied_, name, &at);
        if (well() && content_of(past) != content_of(truth)) {
            problem("a key has another past as of " + to_string(at));
        }
        count("pasts checked");
    }

    Task<void> check_scan() {
        const model::SpaceId space{1 + rng_.below(2)};
        const Hlc now{rng_.below(200) * 1000 << Hlc::kCounterBits};
        const PageLimit limit{1 + rng_.below(4), 1 + rng_.below(10)};
        std::map<KeyName, bool> found;
        co_await through(space_prefix(space), [&](const Bytes& from) -> Result<Turn> {
            auto page =
                TRY(scan_keys(*engine_, {from, behind(space_prefix(space))}, now, limit, nullptr));
            for (const ScannedKey& key : page.items) {
                if (!found.emplace(key.name, key.expired).second) {
                    problem("a scan shows a key twice");
                }
            }
            return Turn{std::move(page.next), std::move(page.missing)};
        });
        for (const auto& [name, state] : truth_) {
            const bool shows = name.space == space && crdt::type_at(state, {}) != crdt::Type::kNone;
            const auto at = found.find(name);
            if (well() && (shows != (at != found.end()) ||
                           (shows && at->second != crdt::header_of(state).expired(now)))) {
                problem("a scan of a space shows other keys");
            }
        }
        count("scans");
    }

    Task<void> check_history(KeyName name) {
        std::vector<crdt::Effect> found;
        co_await through(Bytes(), [&](const Bytes& from) -> Result<Turn> {
            auto page = TRY(history(*engine_, name, from, {.items = 3}, nullptr));
            found.insert(found.end(), page.items.begin(), page.items.end());
            return Turn{std::move(page.next), std::move(page.missing)};
        });
        std::size_t needed = 0;
        for (std::size_t i = 0; i < applied_; ++i) {
            if (plan_.arrivals[i].name != name) {
                continue;
            }
            for (const crdt::Effect& effect : plan_.arrivals[i].effects) {
                const bool there = std::ranges::any_of(
                    found, [&](const crdt::Effect& row) { return is_version_of(row, effect); });
                if (!there) {
                    problem("a version is gone");
                }
                needed += there ? 1 : 0;
            }
        }
        if (well() && needed != found.size()) {
            problem("a history holds what nobody wrote");
        }
        count("histories checked");
    }

    Task<void> check_sum() {
        const VersionVector at = random_moment();
        const auto snapshot = engine_->snapshot();
        Summer summer;
        co_await through(space_prefix({1}), [&](const Bytes& from) -> Result<Turn> {
            auto step = TRY(checksum(*engine_, {from, space_prefix({3})}, &at, *snapshot,
                                     1 + rng_.below(5), summer));
            return Turn{std::move(step.next), std::move(step.missing)};
        });
        Checksum truth;
        for (const KeyName& name : names_) {
            truth.add(checksum_of(name, plan_.key_after(applied_, name, &at)));
        }
        if (well() && summer.finish() != truth) {
            problem("the checksum is another one");
        }
        count("sums checked");
    }

    World& world_;
    conformance::Stores& stores_;
    Ledger& ledger_;
    const Plan& plan_;
    std::vector<KeyName> names_;
    Rng rng_;
    std::unique_ptr<Engine> engine_;
    std::size_t applied_ = 0;
    std::map<KeyName, KeyState> truth_;
    std::unique_ptr<BufferPool> pool_;
};

}  // namespace

Task<void> live(World& world, conformance::Stores& stores, Ledger& ledger, std::size_t steps) {
    ModelLife life(world, stores, ledger);
    co_await life.run(steps);
}

}  // namespace distkv::storage::versions
