#include "orphans/resolve.h"

#include "commands/coordination/sagas.h"
#include "commands/scripts.h"
#include "model/feature_level.h"
#include "model/hidden.h"
#include "orphans/fates.h"
#include "orphans/rule.h"

namespace distkv::orphans {

namespace {

constexpr std::size_t kKeysAtOnce = 32;
constexpr int kListReadsMax = 8;

// Runs `work` for 0, 1 and so on while it `goes_on`, a few at a time. Returns the last error.
Task<Result<void>> in_parallel(World& world, auto goes_on, auto work) {
    std::size_t next = 0;
    Result<void> outcome;
    const auto worker = [&]() -> Task<void> {
        while (goes_on(next)) {
            if (Result<void> done = co_await work(next++); !done) {
                outcome = std::move(done);
            }
        }
    };
    world::Scope workers(world.scheduler());
    for (std::size_t i = 0; i < kKeysAtOnce; ++i) {
        workers.spawn("resolve", worker());
    }
    co_await workers.join();
    co_return outcome;
}

std::map<ByteView, std::vector<Orphan*>> by_key(std::span<Orphan* const> orphans) {
    std::map<ByteView, std::vector<Orphan*>> keys;
    for (Orphan* one : orphans) {
        keys[one->key].push_back(one);
    }
    return keys;
}

class Resolution {
public:
    Resolution(const Parts& parts, List list, Order order, directory::OrphanRule rule)
        : parts_(parts),
          list_(list),
          order_(std::move(order)),
          rule_(order_.rule.value_or(rule)),
          changes_(changes_of(parts.directory.state(), list.keyspace())) {}

    Task<Result<Resolved>> run() {
        sort_into_groups(CO_TRY(co_await read_chosen()));
        const std::size_t from = std::min<std::size_t>(order_.from, groups_.size());
        std::size_t next = from;
        const MonoTime until =
            order_.lasts ? parts_.world.mono_now() + *order_.lasts : MonoTime::max();
        CO_TRY(co_await in_parallel(
            parts_.world,
            [&](std::size_t i) {
                return from + i < groups_.size() && parts_.world.mono_now() < until;
            },
            [&](std::size_t /*i*/) { return resolve_group(groups_[next++]); }));
        resolved_.next = next < groups_.size() ? std::optional(next) : std::nullopt;
        co_return resolved_;
    }

private:
    // The unresolved orphans of one key, and of all keys that lost requests tie to it.
    struct Group {
        std::vector<Listed> open;
        std::map<model::ProposalId, std::vector<Listed>> interrupted;
    };

    // A long list is read in several requests. If it changed between them, half of a request or of
    // a repair could seem to be the whole.
    Task<Result<std::vector<Listed>>> read_unchanged() {
        std::vector<Listed> before;
        for (int reads = 0; reads < kListReadsMax; ++reads) {
            std::vector<Listed> now = CO_TRY(co_await list_.read());
            if (std::ranges::all_of(now, &Orphan::is_resolved) ||
                std::ranges::equal(before, now, std::equal_to<Orphan>())) {
                co_return now;
            }
            before = std::move(now);
        }
        co_return fail(Errc::kRetry, "orphans are being listed or resolved by another node");
    }

    // An order for one orphan extends to the others of its repair. Unless it says what to do, it
    // also extends to those of its request.
    [[nodiscard]] bool extends_to(const Orphan& named, const Orphan& one) const {
        if (named.state == State::kResolving) {
            return one.state == State::kResolving && one.repair.id == named.repair.id;
        }
        return one.id() == order_.id ||
               (!order_.rule && !order_.discards && are_of_one_request(named, one));
    }

    // Returns the unresolved orphans that the order is for, and removes those that are none.
    Task<Result<std::vector<Listed>>> read_chosen() {
        std::vector<Listed> chosen = CO_TRY(co_await read_unchanged());
        for (const Listed& one : chosen) {
            repaired_.add(one);
            keys_.insert(one.key);
        }
        if (!order_.id.empty()) {
            const auto found = std::ranges::find(chosen, order_.id, &Orphan::id);
            const auto named = found == chosen.end() ? std::nullopt : std::optional<Orphan>(*found);
            std::erase_if(chosen,
                          [&](const Listed& one) { return !named || !extends_to(*named, one); });
            keys_.clear();
        }
        // A second failover may bring a write back, even one that was discarded.
        std::erase_if(chosen, [](const Listed& one) { return one.state == State::kApplied; });
        const std::vector<Orphan> asked(chosen.begin(), chosen.end());
        const auto fates = CO_TRY(co_await ask_fates(parts_, list_.keyspace(), asked));
        CHECK(fates.size() == chosen.size());
        std::vector<Listed> present;
        std::vector<Listed> unresolved;
        for (std::size_t i = 0; i < chosen.size(); ++i) {
            Listed& one = chosen[i];
            if (fates[i] == partition::Fate::kPresent) {
                present.push_back(std::move(one));
            } else if (!one.is_resolved()) {
                one.unsure = one.unsure || fates[i] == partition::Fate::kUnsure;
                unresolved.push_back(std::move(one));
            }
        }
        CO_TRY(co_await list_.remove(present));
        co_return unresolved;
    }

    // Every key of the list has a group, even an empty one. So Order::from means the same in the
    // next call.
    void sort_into_groups(std::vector<Listed> orphans) {
        KeySets tied;
        std::map<model::ProposalId, Bytes> first_keys;
        for (const Listed& one : orphans) {
            const bool has_repair = one.state == State::kResolving;
            if (has_repair || are_of_one_request(one, one)) {
                const model::ProposalId& tie = has_repair ? one.repair.id : one.write.request;
                tied.join(one.key, first_keys.try_emplace(tie, one.key).first->second);
            }
        }
        std::map<Bytes, Group> groups;
        for (const Bytes& key : keys_) {
            groups.try_emplace(key);
        }
        const bool gives_up = order_.discards && !order_.id.empty();
        for (Listed& one : orphans) {
            Group& group = groups[tied.least_with(one.key)];
            auto& into = one.state == State::kOpen || gives_up ? group.open
                                                               : group.interrupted[one.repair.id];
            into.push_back(std::move(one));
        }
        for (auto& [key, group] : groups) {
            groups_.push_back(std::move(group));
        }
    }

    Task<Result<void>> resolve_group(Group& group) {
        for (auto& [id, some] : group.interrupted) {
            CO_TRY(co_await finish(some));
        }
        const std::vector<Orphan*> open = pointers_to(group.open);
        std::set<ByteView> in_transactions;
        for (const Orphan* one : open) {
            if (one->part != Part::kNone) {
                in_transactions.insert(one->key);
            }
        }
        for (std::size_t done = 0; done < open.size();) {
            const auto some =
                std::span(group.open).subspan(done, count_of_step(std::span(open).subspan(done)));
            done += some.size();
            const std::vector<Listed> before(some.begin(), some.end());
            CO_TRY(co_await decide_on(std::span(open).first(done), some.size(), in_transactions));
            if (!std::ranges::equal(before, some, std::equal_to<Orphan>())) {
                const bool saved = CO_TRY(co_await list_.save(some));
                if (!saved) {
                    co_return fail(Errc::kRetry, "another node is resolving the same orphans");
                }
            }
            CO_TRY(co_await finish(some));
        }
        co_return Result<void>();
    }

    [[nodiscard]] model::Context context(GroupId branch = {}) const {
        return {.keyspace = list_.keyspace(),
                .client = {.name = "orphans"},
                .budget = parts_.budget(),
                .branch = branch};
    }

    // All nodes repair a key of an active keyspace in its first region. Returns 0 for any other.
    [[nodiscard]] GroupId branch_to_repair(SlotId slot) const {
        const directory::State& state = parts_.directory.state();
        const auto first = state.branch_of(list_.keyspace(), slot);
        return first && state.find(*first)->rules().has_peers ? *first : GroupId{};
    }

    // Decides on the last `count` orphans. Their writes rest on the earlier ones, so they stay open
    // if one of those has.
    Task<Result<void>> decide_on(std::span<Orphan* const> so_far, std::size_t count,
                                 const std::set<ByteView>& in_transactions) {
        const std::span<Orphan* const> orphans = so_far.last(count);
        if (order_.discards) {
            for (Orphan* one : orphans) {
                one->note = one->state == State::kOpen
                                ? "an operator discarded it"
                                : "an operator abandoned its repair, which may have been written";
                one->state = State::kDiscarded;
            }
        }
        if (order_.discards || rule_ == directory::OrphanRule::kReview) {
            co_return Result<void>();
        }
        const auto keys = by_key(orphans);
        auto next = keys.begin();
        CO_TRY(co_await in_parallel(
            parts_.world, [&](std::size_t i) { return i < keys.size(); },
            [&](std::size_t /*i*/) {
                const auto& [key, its] = *next++;
                return decide_on_key(its, in_transactions.contains(key));
            }));
        if (rule_ == directory::OrphanRule::kSaga) {
            co_return Result<void>();  // Each orphan has its own saga, and none has a repair.
        }
        keep_together(so_far.first(so_far.size() - count), orphans);
        // Release 1.0 would finish such a repair key by key, each under the one id. All but the
        // first would get its answer, and write nothing.
        if (keys.size() > 1 && std::ranges::count(orphans, State::kResolving, &Orphan::state) > 0 &&
            parts_.directory.state().cluster().feature_level < model::kFeatureLevel2) {
            reopen(orphans,
                   "a lost request wrote several keys; no rule applies to it until all nodes are "
                   "upgraded");
        }
        const model::ProposalId id = CO_TRY(new_id());
        for (Orphan* one : orphans) {
            if (one->state == State::kResolving) {
                one->repair.id = id;
                one->repair.branch = branch_to_repair(one->slot);
            }
        }
        co_return Result<void>();
    }

    Task<Result<void>> decide_on_key(const std::vector<Orphan*>& orphans, bool is_in_transaction) {
        const Orphan& first = *orphans.front();
        if (model::is_hidden(first.key)) {  // It cannot be read, and gets no repair.
            decide(rule_, false, {.has_other_type = true}, orphans);
            co_return Result<void>();
        }
        if (parts_.directory.state().holder_of(list_.keyspace(), first.key) != list_.keyspace()) {
            for (Orphan* one : orphans) {
                one->note =
                    "a child keyspace has taken this key's prefix since; repair the key "
                    "by hand, then discard this entry";
            }
            co_return Result<void>();
        }
        std::vector<model::Op> get{{first.key, model::Get{}}};
        auto reply = CO_TRY(co_await parts_.coordinator.execute(
            {.context = context(branch_to_repair(first.slot)), .ops = std::move(get)}));
        auto* value = std::get_if<model::MaybeBytes>(&reply.answers.front().answer);
        Present present{.value = value != nullptr ? std::move(*value) : std::nullopt,
                        .version = reply.answers.front().version,
                        .has_other_type = value == nullptr && rule_ != directory::OrphanRule::kSaga,
                        .has_lost_transaction = is_in_transaction};
        repaired_.explain(first, present);
        decide(rule_, order_.rule && !order_.id.empty(), present, orphans);
        for (Orphan* one : orphans) {
            if (one->state == State::kResolving && rule_ == directory::OrphanRule::kSaga) {
                CO_TRY(co_await begin_saga(*one));
            }
        }
        co_return Result<void>();
    }

    // The saga has the orphan's name, so it begins once, however often this is tried. The leader of
    // its partition runs it.
    Task<Result<void>> begin_saga(Orphan& one) {
        constexpr ByteView kKinds[] = {"set", "delete", "increment", "expire", "", "", "elements"};
        const directory::Keyspace* const keyspace = parts_.directory.state().find(list_.keyspace());
        if (keyspace == nullptr || keyspace->compensation.empty()) {
            co_return fail(Errc::kInvalid, "the keyspace has no script; set orphans=saga:FILE");
        }
        // A child takes only names that begin with its prefix.
        const std::string name = keyspace->prefix + "orphan:" + one.id();
        const Bytes what = one.kind == Kind::kIncrement ? std::to_string(one.by) : one.value;
        const ByteView keys[] = {one.key};
        const ByteView arguments[] = {kKinds[std::to_underlying(one.kind)], what, one.client.name};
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

    // Adds the write of one key to its repair.
    Task<Result<void>> add_write(model::Request& request, const std::vector<Orphan*>& orphans) {
        const Orphan& any = *orphans.front();
        CHECK(any.state == State::kResolving);
        CHECK(any.repair.id == request.id, "the orphans of a step share one repair");
        const Repair& repair = any.repair;
        model::Op op{any.key, model::Remove{}};
        if (repair.kind == Kind::kSet) {
            const auto source = std::ranges::find(orphans, repair.source,
                                                  [](const Orphan* one) { return one->write.at; });
            if (source == orphans.end()) {
                co_return fail(Errc::kRetry, "the orphan is being resolved with a later one");
            }
            Bytes value = CO_TRY(co_await list_.whole_value(**source));
            op.action = model::Set{.value = std::move(value), .lifetime = repair.lifetime};
        } else if (repair.kind == Kind::kExpire) {
            op.action = model::Expire{.lifetime = repair.lifetime};
        }
        if (repair.kind == Kind::kIncrement) {
            op.action = model::Increment{repair.by};
        } else {
            request.watched.push_back({any.key, repair.watched});
        }
        request.ops.push_back(std::move(op));
        co_return Result<void>();
    }

    // The reply has an answer for each key, in the order of the keys.
    Task<Result<model::Reply>> send_repair(std::span<Orphan* const> orphans) {
        const Repair& repair = orphans.front()->repair;
        model::Request request{.context = context(repair.branch), .id = repair.id};
        for (const auto& [key, its] : by_key(orphans)) {
            CO_TRY(co_await add_write(request, its));
        }
        if (MUTANT(orphans_repair_under_a_new_id)) {
            request.id = CO_TRY(new_id());
        }
        if (changes_ != changes_of(parts_.directory.state(), list_.keyspace())) {
            co_return fail(Errc::kRetry, "a home or a setting of the keyspace has changed");
        }
        auto reply = co_await parts_.coordinator.execute(std::move(request));
        if (!reply && reply.error().code == Errc::kOrphaned) {
            // The repair was written, and lost in another failover. It is now an orphan itself.
            co_return model::Reply();
        }
        co_return reply;
    }

    static void note_outcome(std::span<Orphan* const> orphans, const model::Reply& reply) {
        const auto keys = by_key(orphans);
        auto next = reply.answers.begin();
        for (const auto& [key, its] : keys) {
            const model::OpReply* const its_reply =
                reply.answers.size() == keys.size() ? &*next++ : nullptr;
            const bool failed =
                reply.watched_changed ||
                (its_reply != nullptr && std::holds_alternative<Error>(its_reply->answer));
            for (Orphan* one : its) {
                one->state = failed ? State::kOpen : State::kApplied;
                one->note = failed ? "a key changed while it was being resolved" : one->note;
                one->repaired_at = its_reply != nullptr ? its_reply->version.hlc : reply.at;
            }
        }
    }

    Task<Result<void>> finish(std::span<Listed> some) {
        std::vector<Orphan*> resolving = pointers_to(some);
        std::erase_if(resolving, [](const Orphan* one) { return one->state != State::kResolving; });
        if (!resolving.empty()) {
            note_outcome(resolving, CO_TRY(co_await send_repair(resolving)));
            // The list's leader finishes every repair that it finds, and may come first. It has
            // sent the same request, so it has saved the same outcome.
            static_cast<void>(CO_TRY(co_await list_.save(some)));
        }
        for (const Listed& one : some) {
            CHECK(one.state != State::kResolving);
            repaired_.add(one);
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
    std::set<Bytes> keys_;  // All of the list, if the order is for all orphans.
    std::vector<Group> groups_;
    Repaired repaired_;
    Resolved resolved_;
};

}  // namespace

std::uint64_t changes_of(const directory::State& state, KeyspaceId id) {
    const directory::Keyspace* const keyspace = state.find(id);
    std::uint64_t sum = keyspace == nullptr ? 0 : keyspace->policy_version;
    sum += state.cluster().feature_level;
    for (const GroupId home : state.branches_in(id)) {
        sum += state.find(home)->epoch;
    }
    return sum;
}

Task<Result<Resolved>> resolve(const Parts& parts, List list, Order order) {
    const directory::Keyspace* const keyspace = parts.directory.state().find(list.keyspace());
    if (keyspace == nullptr) {
        co_return fail(Errc::kNotFound, "the keyspace of the orphans was dropped");
    }
    Resolution resolution(parts, list, std::move(order), keyspace->protection.orphans);
    co_return co_await resolution.run();
}

}  // namespace distkv::orphans
