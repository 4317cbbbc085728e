#include "audit/notary.h"

#include "world/deadline.h"

namespace distkv::audit {

using partition::OwnPage;

struct Notary::Question {
    GroupId group;
    bool wants_statement = false;
    Hlc after = {};
    std::optional<Bytes> key = {};
};

namespace {

constexpr Duration kFollowEvery = 5s;
constexpr Duration kSaveEvery = 1min;
constexpr Duration kAlarmAfter = 2min;
constexpr Duration kAnswerWithin = 2s;
constexpr Duration kLookAgainAfter = 50ms;
constexpr std::size_t kStatementBytesMax = std::size_t{16} << 10;

constexpr auto kQuestionFields = [](auto& f, auto& question) {
    f.version(1);
    f(question.group, question.wants_statement, question.after);
    f.maybe(question.key, "has a key", base::BytesUpTo{base::limits::kKeyBytesMax});
};

std::string file_of(const World& world, const Chain& chain) {
    return fmt::format("{}chains/{}-{}", world::folder_of(world.reactor()), chain.keyspace,
                       chain.slots.from);
}

bool signs(const directory::Replica& replica) {
    return replica.is_wanted() && replica.role == directory::Role::kVoter;
}

Task<Result<void>> until_woken(auto wait) {
    co_await wait();
    co_return Result<void>();
}

}  // namespace

Bytes encode(const OwnPage& page) {
    return model::encode(page) + (page.is_gap ? '\1' : '\0');
}

Result<OwnPage> decode_own_page(ByteView bytes) {
    return OwnPage{TRY(model::decode_journal_page(bytes.substr(0, bytes.size() - 1))),
                   bytes.ends_with('\1')};
}

std::vector<Notary::Replica> voters_of(const directory::State& state, GroupId home) {
    std::vector<GroupId> groups = state.others_of(home);
    groups.insert(groups.begin(), home);
    std::vector<Notary::Replica> voters;
    for (const GroupId group : groups) {
        for (const auto& [id, replica] : state.find(group)->replicas) {
            if (signs(replica)) {
                voters.push_back({replica.node, group});
            }
        }
    }
    return voters;
}

Notary::Notary(const Parts& parts) : parts_(parts) {
    parts.calls.serve(peer::Service::kChains, [this](peer::Call& call, Bytes question) {
        return serve(call, std::move(question));
    });
}

// ---- Which replicas it follows

Task<void> Notary::run() {
    for (;;) {
        follow_directory();
        co_await remove_old_files();
        follow_directory();  // The directory may have changed during the wait.
        const auto is_late = [](const auto& lag) { return lag.second > kAlarmAfter; };
        parts_.probes.set_condition(control::Condition::kUnsigned,
                                    std::ranges::any_of(lags(), is_late));
        static_cast<void>(co_await world::with_deadline(
            world_.scheduler(), world_.mono_now() + (followed_.empty() ? kSaveEvery : kFollowEvery),
            until_woken([this] { return parts_.copy.changed(); })));
    }
}

void Notary::follow_directory() {
    const directory::State& state = parts_.copy.state();
    const auto is_mine = [this](const auto& replica) {
        return replica.second.node == world_.node() && replica.second.reactor == world_.reactor() &&
               signs(replica.second);
    };
    std::set<GroupId> wanted;
    for (const GroupId group : state.branches_on(world_.node())) {
        const directory::Branch& branch = *state.find(group);
        const directory::Keyspace& keyspace = *state.find(branch.keyspace);
        if (!keyspace.is_audited || std::ranges::none_of(branch.replicas, is_mine)) {
            continue;
        }
        wanted.insert(group);
        const auto [one, is_new] =
            followed_.try_emplace(group, world_,
                                  Chain{state.cluster().id, branch.keyspace, branch.slots,
                                        world_.node(), keyspace.journal_ms});
        if (is_new) {
            one->second.task.spawn("chain", follow(group, one->second));
        }
    }
    std::erase_if(followed_, [&wanted](const auto& one) { return !wanted.contains(one.first); });
}

// Removes the files of chains that are no longer followed. A starting node replays old states of
// the directory, in which a chain may be missing, so this waits until its copy has been current.
Task<void> Notary::remove_old_files() {
    if (!parts_.copy.was_current_since(MonoTime::min())) {
        co_return;
    }
    std::set<std::string> needed;
    for (const auto& [group, one] : followed_) {
        needed.insert(file_of(world_, one.chain));
    }
    const std::string folder = world::folder_of(world_.reactor()) + "chains";
    const auto names = co_await world_.disk().list(folder);
    for (const std::string& name : names.value_or(std::vector<std::string>())) {
        if (!needed.contains(folder + '/' + name.substr(0, name.find('.')))) {
            static_cast<void>(co_await world_.disk().remove(fmt::format("{}/{}", folder, name)));
        }
    }
}

std::map<KeyspaceId, Duration> Notary::lags() const {
    std::map<KeyspaceId, Duration> lags;
    for (const auto& [group, one] : followed_) {
        Duration& lag = lags[one.chain.keyspace];
        lag = std::max(lag, world_.mono_now() - one.current_at);
    }
    return lags;
}

// ---- One replica

Task<void> Notary::follow(GroupId group, Followed& one) {
    for (MonoTime warn_from = world_.mono_now() + kSaveEvery;;) {
        const MonoTime began = world_.mono_now();
        const Result<void> done = co_await catch_up(group, one);
        if (done || is_excused(group)) {
            one.current_at = began;
        } else if (began > std::max(warn_from, one.current_at + kSaveEvery)) {
            world_.log().warn("journal_not_signed", {{"group", group}, {"why", done.error()}});
            warn_from = began + (10 * kSaveEvery);
        }
        static_cast<void>(
            co_await world::with_deadline(world_.scheduler(), world_.mono_now() + kFollowEvery,
                                          until_woken([&one] { return one.asked.wait(); })));
    }
}

Task<Result<void>> Notary::load(Followed& one) {
    if (!key_) {
        key_ = CO_TRY(co_await SigningKey::read(world_));
    }
    const auto text =
        co_await world_.disk().read_all(file_of(world_, one.chain), kStatementBytesMax);
    const auto statement = admin::from_json<Statement>(text.value_or(""));
    if (const Result<Chain> chain = statement.value_or(Statement()).open();
        chain && chain->cluster == one.chain.cluster && chain->node == one.chain.node &&
        chain->slots == one.chain.slots) {
        one.chain = *chain;
    } else if (text || text.error().code != Errc::kNotFound) {
        world_.log().warn("chain_begun_anew", {{"file", file_of(world_, one.chain)}});
    }
    one.saved = one.chain;
    co_return Result<void>();
}

// Hashes the replica's new changes into its chain. If there are none, the replica is not read, so
// that its Raft group can stay asleep.
Task<Result<void>> Notary::catch_up(GroupId group, Followed& one) {
    if (!one.saved) {
        CO_TRY(co_await load(one));
    }
    Chain& chain = one.chain;
    take_losses(chain);
    for (const Hlc goal = std::max(one.wanted, newest_of(group)); chain.until() < goal;
         co_await world_.yield()) {
        const OwnPage page = CO_TRY(co_await read({.group = group, .after = chain.until()}));
        if (take_losses(chain)) {
            continue;
        }
        // The chain starts anew after a harmless gap: before its first change, or in the part of
        // the journal that has expired. Any other gap stays, for `distkv audit verify` to report.
        if (page.is_gap &&
            (chain.links.back().changes == 0 || page.until < chain.horizon(parts_.cluster.now()))) {
            chain.links.assign(2, {.at = page.until});
        }
        for (const model::Change& change : page.changes) {
            chain.add(change);
        }
        chain.pass(page.until);
        CO_TRY(co_await save(one));
    }
    co_return co_await save(one);
}

// Takes the chain back to what the failovers since its last check have kept, and returns whether it
// did. As in a feed, this node knows of every loss that a page reflects by the time the page
// arrives, so a check after each read is enough.
bool Notary::take_losses(Chain& chain) {
    const directory::State& state = parts_.copy.state();
    const directory::Keyspace* const keyspace = state.find(chain.keyspace);
    bool has_lost = false;
    for (const model::Losses::Loss& loss : parts_.cluster.losses().all) {
        if (keyspace != nullptr && loss.keyspace == keyspace->name && !loss.only_quorum &&
            loss.revision > chain.checked && !MUTANT(notary_ignores_losses)) {
            chain.take_back(loss.kept_until);
            has_lost = true;
        }
    }
    chain.checked = std::max(chain.checked, state.revision());
    return has_lost;
}

// Writes the chain to its file when that is due. Old segments are dropped before a new journal
// length is adopted, because a journal that is made longer does not get its trimmed past back.
Task<Result<void>> Notary::save(Followed& one) {
    Chain& chain = one.chain;
    chain.forget_old(parts_.cluster.now());
    if (const directory::Keyspace* const keyspace = parts_.copy.state().find(chain.keyspace)) {
        chain.journal_ms = keyspace->journal_ms;
    }
    const bool has_grown = chain.links.back().hash != one.saved->links.back().hash;
    if (chain.journal_ms != one.saved->journal_ms ||
        (has_grown && world_.mono_now() >= one.save_from)) {
        CO_TRY(co_await world_.disk().replace(file_of(world_, chain),
                                              admin::to_json(key_->sign(chain)).line() + '\n'));
        one.saved = chain;
        one.save_from = world_.mono_now() + kSaveEvery;
    }
    co_return Result<void>();
}

Hlc Notary::newest_of(GroupId group) const {
    const auto here = parts_.partitions.replicas.here(group);
    return here ? here->machine.now().seen.newest() : Hlc{};
}

// Whether the replica cannot learn the safe time for a legitimate reason, so that its lag raises no
// alarm: it is incomplete, its branch is paused, or it follows in a keyspace that evicts by use.
bool Notary::is_excused(GroupId group) const {
    const auto here = parts_.partitions.replicas.here(group);
    const directory::Branch* const branch = parts_.copy.state().find(group);
    if (!here || branch == nullptr) {
        return true;
    }
    const partition::Record& record = here->machine.now();
    return !record.is_whole() || parts_.copy.state().is_paused(*branch) ||
           (!here->group.is_leader() && record.state.limit.is_set() &&
            model::goes_by_use(record.state.limit.eviction));
}

// ---- Questions

Task<Result<Statement>> Notary::statement_of(Replica replica) {
    co_return admin::from_json<Statement>(
        CO_TRY(co_await ask(replica.node, {.group = replica.group, .wants_statement = true})));
}

Task<Result<OwnPage>> Notary::page_of(Replica replica, Hlc after, std::optional<Bytes> key) {
    Question question{.group = replica.group, .after = after, .key = std::move(key)};
    co_return decode_own_page(CO_TRY(co_await ask(replica.node, std::move(question))));
}

Task<Result<Bytes>> Notary::ask(NodeId node, Question question) {
    if (node != world_.node() && !parts_.probes.is_up(node)) {
        co_return fail(Errc::kRetry, "node {} is silent", node);
    }
    Result<Bytes> answer = co_await parts_.calls.ask(
        world::replica_address(parts_.copy.state(), question.group, node), peer::Service::kChains,
        base::to_bytes(question, kQuestionFields), 2 * kAnswerWithin,
        {&question.group, question.wants_statement ? 0U : 1U});
    const bool is_final = answer || answer.error().detail.starts_with("PINNED ");
    co_return is_final ? std::move(answer) : fail(Errc::kRetry, answer.error().detail);
}

Task<Result<Bytes>> Notary::serve(peer::Call& call, Bytes bytes) {
    const auto question = CO_TRY(base::from_bytes<Question>(bytes, {}, kQuestionFields));
    if (question.wants_statement) {
        co_return admin::to_json(CO_TRY(co_await sign_now(question.group))).line();
    }
    CO_TRY(parts_.calls.will_carry(call, {&question.group, 1}));
    co_return encode(CO_TRY(co_await read(question)));
}

Task<Result<Statement>> Notary::sign_now(GroupId group) {
    // The key may have been replaced.
    if (Result<SigningKey> present = co_await SigningKey::read(world_)) {
        key_ = *std::move(present);
    }
    const Hlc wanted = std::max(parts_.cluster.now(), newest_of(group));
    for (const auto due = world_.mono_now() + kAnswerWithin;;
         co_await world_.sleep_for(kLookAgainAfter)) {
        const auto found = followed_.find(group);
        const bool is_due = world_.mono_now() >= due;
        if (found == followed_.end() || (is_due && !found->second.saved)) {
            co_return fail(Errc::kRetry, "the node does not sign this replica");
        }
        Followed& one = found->second;
        if (is_due || one.chain.until() >= wanted) {
            co_return key_->sign(one.chain);
        }
        one.wanted = std::max(one.wanted, wanted);
        one.asked.wake_all();
    }
}

// Reads a page of a local replica's journal. It waits briefly for the safe time to pass the writes
// that the replica has. A page always ends after `question.after`, so a reader makes progress.
Task<Result<OwnPage>> Notary::read(Question question) {
    const Hlc newest = newest_of(question.group);
    for (const auto due = world_.mono_now() + kAnswerWithin;;) {
        const directory::Branch* const branch = parts_.copy.state().find(question.group);
        if (branch == nullptr) {
            co_return fail(Errc::kRetry, "the node does not know the partition");
        }
        model::JournalQuery query{
            .context = {.keyspace = branch->keyspace, .level = model::Level::kPrefix, .seen = {1}},
            .policy_version = parts_.copy.state().policy_version_of(*branch),
            .epoch = branch->region == model::RegionId{} ? 0 : branch->epoch,
            .slot = branch->slots.from,
            .after = question.after,
            .insists = true,
            .key = question.key};
        Result<OwnPage> page = co_await world::with_deadline(
            world_.scheduler(), due + kAnswerWithin,
            parts_.partitions.reads.read_own_journal(question.group, std::move(query)));
        const bool is_due = world_.mono_now() >= due;
        if (page && page->until <= question.after) {
            page = fail(Errc::kRetry, "the replica lags, or waits for a transaction to end");
        }
        if (page && page->has_more && !page->is_gap && page->changes.empty() && question.key &&
            !is_due) {
            question.after = page->until;
            co_await world_.yield();
        } else if (is_due || (page && (page->has_more || page->until >= newest))) {
            co_return page;
        } else {
            co_await world_.sleep_for(kLookAgainAfter);
        }
    }
}

}  // namespace distkv::audit
