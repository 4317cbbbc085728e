#include "orphans/resolve.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "commands/coordination/sagas.h"
#include "commands/scripts.h"
#include "model/hidden.h"
#include "orphans/fates.h"
#include "orphans/rule.h"

namespace distkv::orphans {

using base::Errc;
using base::Result;
using world::Task;

namespace {

constexpr std::size_t kKeysAtOnce = 32;
constexpr std::size_t kRepairBytes = std::size_t{2} << 20;  // Bounds the entries of one repair.

class Resolution {
public:
    Resolution(const Parts& parts, List list, Order order, directory::OrphanRule rule)
        : parts_(parts),
          list_(list),
          order_(std::move(order)),
          rule_(order_.rule.value_or(rule)),
          changes_(changes_of(parts.directory.state(), list.keyspace())) {}

    Task<Result<Resolved>> run() {
        CO_TRY(co_await read_keys());
        std::size_t next = std::min<std::size_t>(order_.from, keys_.size());
        Result<void> outcome;
        const auto work = [&]() -> Task<void> {
            while (next < keys_.size()) {
                if (auto done = co_await resolve_key(keys_[next++]); !done) {
                    outcome = std::move(done);
                }
                if (parts_.world.mono_now() >= order_.until) {
                    break;
                }
            }
        };
        world::Scope workers(parts_.world.scheduler());
        for (std::size_t i = 0; i < kKeysAtOnce; ++i) {
            workers.spawn("resolve", work());
        }
        co_await workers.join();
        CO_TRY(std::move(outcome));
        resolved_.next = next < keys_.size() ? std::optional(next) : std::nullopt;
        co_return resolved_;
    }

private:
    struct Key {
        std::vector<Listed> open;
        std::map<model::ProposalId, std::vector<Listed>> interrupted;
        std::map<time::Hlc, time::Hlc> restored;  // Maps a repair's stamp to its source's.
    };

    Task<Result<void>> read_keys() {
        std::map<base::Bytes, Key> keys;
        std::vector<Listed> chosen;
        std::vector<Listed> all = CO_TRY(co_await list_.read());
        for (Listed& one : all) {
            note_restored(one, keys[one.key]);
            // A second failover may bring a write back, even one that was discarded.
            if (one.state != State::kApplied && (order_.id.empty() || order_.id == one.id())) {
                chosen.push_back(std::move(one));
            }
        }
        const std::vector<Orphan> asked(chosen.begin(), chosen.end());
        const auto fates = CO_TRY(co_await ask_fates(parts_, list_.keyspace(), asked));
        CHECK(fates.size() == chosen.size());
        std::vector<Listed> present;
        for (std::size_t i = 0; i < chosen.size(); ++i) {
            Listed& one = chosen[i];
            if (fates[i] == partition::Fate::kPresent) {
                present.push_back(std::move(one));
                continue;
            }
            if (one.is_resolved()) {
                continue;
            }
            one.unsure = one.unsure || fates[i] == partition::Fate::kUnsure;
            Key& key = keys[one.key];
            const bool gives_up = order_.discards && !order_.id.empty();
            auto& into =
                one.state == State::kOpen || gives_up ? key.open : key.interrupted[one.repair.id];
            into.push_back(std::move(one));
        }
        for (auto& [name, key] : keys) {
            if (order_.id.empty() || !key.open.empty() || !key.interrupted.empty()) {
                keys_.push_back(std::move(key));
            }
        }
        co_return co_await list_.remove(present);
    }

    static void note_restored(const Orphan& one, Key& key) {
        if (one.state == State::kApplied && one.repair.kind != Kind::kIncrement) {
            key.restored[one.repaired_at] = one.repair.source;
        }
    }

    Task<Result<void>> resolve_key(Key& key) {
        for (auto& [id, some] : key.interrupted) {
            CO_TRY(co_await finish(some, key));
        }
        for (std::span<Listed> rest = key.open; !rest.empty();) {
            const std::size_t each = rest.front().key.size() + 2 * List::kShortValueBytes;
            const auto some =
                rest.first(std::clamp<std::size_t>(kRepairBytes / each, 1, rest.size()));
            rest = rest.subspan(some.size());
            const std::vector<Listed> before(some.begin(), some.end());
            CO_TRY(co_await decide_on(some, key));
            if (!std::ranges::equal(before, some, std::equal_to<Orphan>())) {
                const bool saved = CO_TRY(co_await list_.save(some));
                if (!saved) {
                    co_return base::fail(Errc::kRetry,
                                         "another node is resolving the same orphans");
                }
            }
            CO_TRY(co_await finish(some, key));
        }
        co_return Result<void>();
    }

    [[nodiscard]] model::Context context(base::GroupId branch = {}) const {
        return {.keyspace = list_.keyspace(),
                .client = {.name = "orphans"},
                .budget = parts_.budget(),
                .branch = branch};
    }

    // All nodes repair a key of an active keyspace in its first region. Returns 0 for any other.
    [[nodiscard]] base::GroupId branch_to_repair(model::SlotId slot) const {
        const directory::State& state = parts_.directory.state();
        const auto first = state.branch_of(list_.keyspace(), slot);
        return first && state.find(*first)->is_active ? *first : base::GroupId{};
    }

    Task<Result<void>> decide_on(std::span<Listed> some, const Key& key) {
        std::vector<Orphan*> orphans;
        for (Listed& one : some) {
            CHECK(one.key == some.front().key, "one repair writes one key");
            orphans.push_back(&one);
            if (order_.discards) {
                one.note = one.state == State::kOpen
                               ? "an operator discarded it"
                               : "an operator abandoned its repair, which may have been written";
                one.state = State::kDiscarded;
            }
        }
        if (order_.discards || rule_ == directory::OrphanRule::kReview) {
            co_return Result<void>();
        }
        if (model::is_hidden(some.front().key)) {  // It cannot be read, and gets no repair.
            decide(rule_, false, {.has_other_type = true}, orphans);
            co_return Result<void>();
        }
        std::vector<model::Op> get{{some.front().key, model::Get{}}};
        const base::GroupId branch = branch_to_repair(some.front().slot);
        auto reply = CO_TRY(co_await parts_.coordinator.execute(
            {.context = context(branch), .ops = std::move(get)}));
        auto* value = std::get_if<model::MaybeBytes>(&reply.answers.front().answer);
        Present present{
            .value = value != nullptr ? std::move(*value) : std::nullopt,
            .version = reply.answers.front().version,
            .has_other_type = value == nullptr && rule_ != directory::OrphanRule::kSaga};
        present.has_lost_transaction = std::ranges::any_of(
            key.open, [](const Orphan& one) { return one.part != Part::kNone; });
        if (const auto known = key.restored.find(present.version.hlc);
            present.value && known != key.restored.end()) {
            present.restored = known->second;
        }
        decide(rule_, order_.rule && !order_.id.empty(), present, orphans);
        const model::ProposalId id = CO_TRY(new_id());
        for (Listed& one : some) {
            if (one.state == State::kResolving && rule_ == directory::OrphanRule::kSaga) {
                CO_TRY(co_await begin_saga(one));
            }
            if (one.state == State::kResolving) {
                one.repair.id = id;
                one.repair.branch = branch;
            }
        }
        co_return Result<void>();
    }

    // The saga has the orphan's name, so it begins once, however often this is tried. The leader of
    // its partition runs it.
    Task<Result<void>> begin_saga(Orphan& one) {
        constexpr base::ByteView kKinds[] = {"set", "delete", "increment", "expire",
                                             "",    "",       "elements"};
        const directory::Keyspace* const keyspace = parts_.directory.state().find(list_.keyspace());
        if (keyspace == nullptr || keyspace->compensation.empty()) {
            co_return base::fail(Errc::kInvalid,
                                 "the keyspace has no script; set orphans=saga:FILE");
        }
        // A child takes only names that begin with its prefix.
        const std::string name = keyspace->prefix + "orphan:" + one.id();
        const base::Bytes what = one.kind == Kind::kIncrement ? std::to_string(one.by) : one.value;
        const base::ByteView keys[] = {one.key};
        const base::ByteView arguments[] = {kKinds[std::to_underlying(one.kind)], what,
                                            one.client.name};
        const lua::Script script{
            .code = keyspace->compensation, .keys = keys, .arguments = arguments};
        model::Request request{
            .context = context(),
            .ops = {commands::saga_move::begin(
                name, "orphan", {}, {{commands::call_of(script, 0, wire::RespVersion::k2), {}}})}};
        const model::Reply reply = CO_TRY(co_await parts_.coordinator.execute(std::move(request)));
        static_cast<void>(CO_TRY(commands::saga_answer_in(reply.answers.front())));
        one.state = State::kDiscarded;
        one.note += ": " + name;
        co_return Result<void>();
    }

    // These ids have their own incarnation, so that other requests do not evict their answers.
    [[nodiscard]] Result<model::ProposalId> new_id() const {
        return model::ProposalId{
            model::ProposalId::coordinator_at(parts_.world.node(), parts_.world.reactor()),
            partition::kRepairIncarnation, TRY(parts_.clock.stamp_now()).word};
    }

    Task<Result<model::Reply>> send_repair(const Orphan& any, std::span<const Listed> some) {
        CHECK(any.state == State::kResolving);
        const Repair& repair = any.repair;
        model::Op op{any.key, model::Remove{}};
        if (repair.kind == Kind::kSet) {
            const auto source = std::ranges::find(some, repair.source,
                                                  [](const Orphan& one) { return one.write.at; });
            if (source == some.end()) {
                co_return base::fail(Errc::kRetry, "the orphan is being resolved with a later one");
            }
            base::Bytes value = CO_TRY(co_await list_.whole_value(*source));
            op.action = model::Set{.value = std::move(value), .lifetime = repair.lifetime};
        } else if (repair.kind == Kind::kExpire) {
            op.action = model::Expire{.lifetime = repair.lifetime};
        }
        model::Request request{.context = context(repair.branch), .id = repair.id};
        if (repair.kind == Kind::kIncrement) {
            op.action = model::Increment{repair.by};
        } else {
            request.watched.push_back({any.key, repair.watched});
        }
        request.ops.push_back(std::move(op));
        if (MUTANT(orphans_repair_under_a_new_id)) {
            request.id = CO_TRY(new_id());
        }
        if (changes_ != changes_of(parts_.directory.state(), list_.keyspace())) {
            co_return base::fail(Errc::kRetry, "a home or a setting of the keyspace has changed");
        }
        auto reply = co_await parts_.coordinator.execute(std::move(request));
        if (!reply && reply.error().code == Errc::kOrphaned) {
            // The repair was written, and lost in another failover. It is now an orphan itself.
            co_return model::Reply{.answers = {model::OpReply()}};
        }
        co_return reply;
    }

    Task<Result<void>> finish(std::span<Listed> some, Key& key) {
        const auto any = std::ranges::find(some, State::kResolving, &Orphan::state);
        if (any != some.end()) {
            const model::Reply reply = CO_TRY(co_await send_repair(*any, some));
            const bool failed = reply.watched_changed ||
                                std::holds_alternative<base::Error>(reply.answers.front().answer);
            for (Listed& one : some) {
                if (one.state == State::kResolving) {
                    one.state = failed ? State::kOpen : State::kApplied;
                    one.note = failed ? "the key changed while it was being resolved" : one.note;
                    one.repaired_at = reply.at;
                }
            }
            // The list's leader finishes every repair that it finds, and may come first. It has
            // sent the same request, so it has saved the same outcome.
            static_cast<void>(CO_TRY(co_await list_.save(some)));
        }
        for (const Listed& one : some) {
            CHECK(one.state != State::kResolving);
            note_restored(one, key);
            ++(one.state == State::kApplied ? resolved_.applied
               : one.is_resolved()          ? resolved_.discarded
                                            : resolved_.open);
        }
        co_return Result<void>();
    }

    const Parts& parts_;
    List list_;
    Order order_;
    directory::OrphanRule rule_;
    std::uint64_t changes_;
    std::vector<Key> keys_;
    Resolved resolved_;
};

}  // namespace

std::uint64_t changes_of(const directory::State& state, model::KeyspaceId id) {
    const directory::Keyspace* const keyspace = state.find(id);
    std::uint64_t sum = keyspace == nullptr ? 0 : keyspace->policy_version;
    for (const base::GroupId home : state.branches_in(id)) {
        sum += state.find(home)->epoch;
    }
    return sum;
}

Task<Result<Resolved>> resolve(const Parts& parts, List list, Order order) {
    const directory::Keyspace* const keyspace = parts.directory.state().find(list.keyspace());
    if (keyspace == nullptr) {
        co_return base::fail(Errc::kNotFound, "the keyspace of the orphans was dropped");
    }
    Resolution resolution(parts, list, std::move(order), keyspace->protection.orphans);
    co_return co_await resolution.run();
}

}  // namespace distkv::orphans
