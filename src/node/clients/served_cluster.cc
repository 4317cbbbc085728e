#include "node/clients/served_cluster.h"

#include "base/version.h"
#include "commands/words.h"
#include "partition/state/spans.h"

namespace distkv::node {

using consistency::is_scratch;
using consistency::needs_replicas;
using model::Op;
using model::Reply;

namespace {

model::Context in_keyspace(model::Context context, KeyspaceId keyspace) {
    context.keyspace = keyspace;
    return context;
}

// Returns the name of the command that an operation most likely comes from. Several commands share
// an action, and the operation does not record which of them it was.
std::string command_behind(const model::Action& action) {
    constexpr std::string_view kNames[] = {
        "GET",         "STRLEN", "GETRANGE", "EXISTS", "SET",    "APPEND", "SETRANGE", "INCRBY",
        "INCRBYFLOAT", "GETDEL", "GETEX",    "DEL",    "EXPIRE", "DEL",    "TTL"};
    static_assert(std::size(kNames) + 1 == std::variant_size_v<model::Action>);
    const auto* const call = std::get_if<model::Call>(&action);
    return call == nullptr ? std::string(kNames[action.index()])
                           : commands::upper_case(
                                 call->words.front().substr(0, model::Subject::kCommandBytesMax));
}

void note_error(service::Recording& recording, const auto& result) {
    if (!result) {
        recording.error = result.error().detail;
    }
}

// An interactive transaction of a client. Its first command decides in which child it runs.
class ServedSnapshot final : public service::Snapshot {
public:
    ServedSnapshot(const txn::Parts& parts, const directory::State& state, KeyspaceId keyspace,
                   Hlc as_of)
        : parts_(parts), state_(state), keyspace_(keyspace), as_of_(as_of) {}

    Task<Result<model::Reply>> run(std::vector<model::Op> ops, time::Budget budget) override;
    Task<Result<Hlc>> commit(model::Context context, service::Isolation isolation) override;
    [[nodiscard]] std::size_t bytes() const override { return snapshot_ ? snapshot_->bytes() : 0; }

private:
    txn::Snapshot& snapshot_in(KeyspaceId holder);

    const txn::Parts& parts_;
    const directory::State& state_;
    KeyspaceId keyspace_;
    Hlc as_of_;
    std::optional<txn::Snapshot> snapshot_;
};

txn::Snapshot& ServedSnapshot::snapshot_in(KeyspaceId holder) {
    return snapshot_ ? *snapshot_
                     : snapshot_.emplace(parts_, holder, partition::end_of_tick(as_of_));
}

// If a later command has a key of another child, the partitions refuse it.
Task<Result<model::Reply>> ServedSnapshot::run(std::vector<model::Op> ops, time::Budget budget) {
    txn::Snapshot& snapshot = snapshot_in(CO_TRY(holder_of(state_, keyspace_, ops)));
    co_return co_await snapshot.run(std::move(ops), budget);
}

Task<Result<Hlc>> ServedSnapshot::commit(model::Context context, service::Isolation isolation) {
    if (consistency::is_scratch(context.level)) {
        co_return consistency::needs_replicas("COMMIT");
    }
    co_return co_await snapshot_in(keyspace_).commit(
        std::move(context), isolation == service::Isolation::kSerializable);
}

}  // namespace

// ---- Keys

Task<Result<Reply>> ServedKeys::run(model::Context context, std::vector<Op> ops,
                                    std::vector<model::Watched> watched) {
    if (context.explanation != nullptr) {
        note_subject(context, ops);
    } else if (recorder_.takes(context, ops.size())) {
        co_return co_await record_run(std::move(context), std::move(ops), std::move(watched));
    }
    if (is_scratch(context.level)) {
        co_return co_await scratch_.run(std::move(context), std::move(ops), std::move(watched));
    }
    auto keyspace = parts_.databases.known(context.keyspace);
    if (!keyspace) {
        keyspace = CO_TRY(co_await parts_.databases.find(context.keyspace, context.budget));
    }
    if (!keyspace) {
        if (auto reply = reply_of_nothing(ops, watched, parts_.world)) {
            co_return *std::move(reply);
        }
        keyspace = CO_TRY(co_await parts_.databases.find_or_make(context.keyspace, context.budget));
    }
    if (families_.has_children(*keyspace, context)) {
        context.keyspace = CO_TRY(holder_of(parts_.state(), *keyspace, ops, watched));
    } else {
        context.keyspace = *keyspace;
    }
    co_return co_await parts_.txn.coordinator.execute(
        {.context = std::move(context), .watched = std::move(watched), .ops = std::move(ops)});
}

std::optional<model::ValueView> ServedKeys::get_now(const model::Context& context, SlotId slot,
                                                    ByteView key) {
    if (is_scratch(context.level) || recorder_.diverts_get()) {
        return std::nullopt;
    }
    auto keyspace = parts_.databases.known(context.keyspace);
    if (!keyspace) {
        return std::nullopt;
    }
    if (families_.has_children(*keyspace, context)) {
        keyspace = parts_.state().holder_of(*keyspace, key);
    }
    return *keyspace == context.keyspace
               ? parts_.txn.coordinator.get_now(context, slot, key)
               : parts_.txn.coordinator.get_now(in_keyspace(context, *keyspace), slot, key);
}

Task<std::vector<Result<model::Done>>> ServedKeys::run_each(model::Context context,
                                                            std::span<const Op> ops) {
    if (context.explanation != nullptr) {
        note_subject(context, ops);
    } else if (recorder_.takes(context, ops.size())) {
        return record_run_each(std::move(context), ops);
    }
    if (is_scratch(context.level)) {
        return scratch_.run_each(std::move(context), ops);
    }
    const auto keyspace = parts_.databases.known(context.keyspace);
    if (!keyspace) {
        return run_each_in_new(std::move(context), ops);
    }
    context.keyspace = *keyspace;
    return families_.has_children(*keyspace, context)
               ? families_.run_each(std::move(context), ops)
               : parts_.txn.coordinator.execute_each(std::move(context), ops);
}

// Like run_each(), for a database that this node does not know to exist yet.
Task<std::vector<Result<model::Done>>> ServedKeys::run_each_in_new(model::Context context,
                                                                   std::span<const Op> ops) {
    const bool reads = std::ranges::none_of(ops, [](const Op& op) { return writes(op.action); });
    Result<std::optional<KeyspaceId>> keyspace = std::optional<KeyspaceId>();
    if (!reads || !consistency::need_of(context).takes_anything()) {
        keyspace = co_await parts_.databases.find(context.keyspace, context.budget);
    }
    if (keyspace && !*keyspace) {
        if (auto reply = reply_of_nothing(ops, {}, parts_.world)) {
            std::vector<Result<model::Done>> done;
            for (model::OpReply& each : reply->answers) {
                done.emplace_back(model::Done{std::move(each), reply->at, {}});
            }
            co_return done;
        }
        keyspace = co_await parts_.databases.find_or_make(context.keyspace, context.budget);
    }
    if (!keyspace) {
        co_return std::vector<Result<model::Done>>(ops.size(), std::unexpected(keyspace.error()));
    }
    context.keyspace = **keyspace;
    co_return co_await run_each(std::move(context), ops);
}

Task<Result<std::unique_ptr<service::Snapshot>>> ServedKeys::begin(model::Context context) {
    if (is_scratch(context.level)) {
        co_return needs_replicas("BEGIN");
    }
    const KeyspaceId keyspace =
        CO_TRY(co_await parts_.databases.find_or_make(context.keyspace, context.budget));
    if (const auto* const its = parts_.state().find(keyspace);
        its != nullptr && !its->strictest_rules().has_transactions) {
        co_return consistency::needs_primary("BEGIN");
    }
    Hlc as_of = std::max(parts_.now(), context.seen);
    // With commit-wait, every acknowledged write has a timestamp below true time. The snapshot must
    // not be earlier than that, or it could miss such a write.
    const auto waits = [this](KeyspaceId id) {
        return parts_.state().find(id) != nullptr && parts_.state().find(id)->commit_wait;
    };
    if (waits(keyspace) || std::ranges::any_of(topology_.children(keyspace), waits)) {
        as_of = std::max(as_of, CO_TRY(parts_.txn.partitions.replicas.commit_wait().floor()));
    }
    co_return std::make_unique<ServedSnapshot>(parts_.txn, parts_.state(), keyspace, as_of);
}

Task<Result<model::PastPage>> ServedKeys::versions(model::Context context, Bytes key, Hlc until,
                                                   std::uint64_t versions_max) {
    if (is_scratch(context.level)) {
        co_return needs_replicas("a read of the past");
    }
    const auto keyspace = CO_TRY(co_await parts_.databases.find(context.keyspace, context.budget));
    if (!keyspace) {
        co_return model::PastPage();
    }
    context.keyspace = parts_.state().holder_of(*keyspace, key);
    co_return co_await parts_.txn.coordinator.versions(context, std::move(key), until,
                                                       versions_max);
}

// ---- Recording

// Notes which command the explanation is about. One request of a client may pass here several
// times. It is named after its first write, or after its first read if it has no write.
void ServedKeys::note_subject(const model::Context& context, std::span<const Op> ops) {
    model::Subject& subject = context.explanation->subject;
    const auto write = std::ranges::find_if(ops, model::writes, &Op::action);
    const bool writes = write != ops.end();
    if (!ops.empty() && (subject.command.empty() || (writes && !subject.writes))) {
        subject = {.command = command_behind((writes ? *write : ops.back()).action),
                   .writes = writes,
                   .keyspace = parts_.databases.known(context.keyspace).value_or(KeyspaceId()),
                   .level = context.level,
                   .write_level = context.write_level};
    }
}

Task<Result<Reply>> ServedKeys::record_run(model::Context context, std::vector<Op> ops,
                                           std::vector<model::Watched> watched) {
    service::Recording recording{.began = parts_.world.pass_began()};
    context.explanation = &recording.how;
    Result<Reply> reply = co_await run(std::move(context), std::move(ops), std::move(watched));
    note_error(recording, reply);
    recorder_.finish(std::move(recording));
    co_return reply;
}

Task<std::vector<Result<model::Done>>> ServedKeys::record_run_each(model::Context context,
                                                                   std::span<const Op> ops) {
    service::Recording recording{.began = parts_.world.pass_began()};
    context.explanation = &recording.how;
    std::vector<Result<model::Done>> done = co_await run_each(std::move(context), ops);
    for (const Result<model::Done>& each : done) {
        note_error(recording, each);
    }
    recorder_.finish(std::move(recording));
    co_return done;
}

// ---- Scans

Task<Result<service::ScanPage>> ServedScans::scan(model::Context context, service::ScanFrom from) {
    // A node of release 1.0 knows no positions, and takes the word of a place as its cursor.
    const bool is_by_position =
        !from.is_for_copy && (is_scratch(context.level) ||
                              parts_.state().cluster().feature_level >= model::kFeatureLevel2);
    if (is_by_position) {
        from.cursor = CO_TRY(model::place_of_cursor(from.cursor)).word;
    }
    service::ScanPage page;
    if (is_scratch(context.level)) {
        if (from.hidden) {
            co_return needs_replicas("this list");
        }
        page = CO_TRY(co_await scratch_.scan(context.keyspace, from));
    } else if (const auto keyspace =
                   CO_TRY(co_await parts_.databases.find(context.keyspace, context.budget))) {
        context.keyspace = *keyspace;
        page = CO_TRY(co_await families_.scan(std::move(context), from, is_by_position));
    }
    page.next = is_by_position ? model::cursor_of({page.next}) : page.next;
    co_return page;
}

Task<Result<Hlc>> ServedScans::walk_keys(model::Context context, TakeKey take) {
    if (is_scratch(context.level)) {
        service::ScanPage all =
            CO_TRY(co_await scratch_.scan(context.keyspace, {.keys_max = SIZE_MAX}));
        for (service::ScannedKey& each : all.keys) {
            CO_TRY(take(std::move(each.key)));
        }
        co_return all.at;
    }
    const auto keyspace = CO_TRY(co_await parts_.databases.find(context.keyspace, context.budget));
    if (!keyspace) {
        co_return Hlc{};
    }
    context.keyspace = *keyspace;
    co_return co_await families_.walk_keys(std::move(context), std::move(take));
}

Task<Result<model::KeyCount>> ServedScans::count_keys(model::Context context) {
    if (is_scratch(context.level)) {
        co_return co_await scratch_.count(context.keyspace);
    }
    const auto keyspace = CO_TRY(co_await parts_.databases.find(context.keyspace, context.budget));
    if (!keyspace) {
        co_return model::KeyCount();
    }
    context.keyspace = *keyspace;
    co_return co_await families_.count_keys(std::move(context));
}

Task<Result<Hlc>> ServedScans::flush(model::Context context) {
    if (is_scratch(context.level)) {
        co_return co_await scratch_.flush(context.keyspace);
    }
    const auto keyspace = CO_TRY(co_await parts_.databases.find(context.keyspace, context.budget));
    if (keyspace) {
        co_return co_await families_.flush(in_keyspace(std::move(context), *keyspace));
    }
    co_return Hlc{};
}

// If the database does not exist yet, this returns empty pages with a position before any write. So
// a waiting listener gets all events once the database is created.
Task<Result<model::EventPage>> ServedScans::listen(model::EventQuery query) {
    if (const auto keyspace = parts_.databases.known(query.keyspace)) {
        query.keyspace = *keyspace;
        co_return co_await parts_.txn.coordinator.listen(query);
    }
    const bool begins = query.after == Hlc{};
    co_await parts_.world.sleep_for(std::chrono::milliseconds(begins ? 0 : 200));
    co_return model::EventPage{.until = std::max(query.after, Hlc{1}), .has_gap = begins};
}

// ---- Settings, limits and identity

service::NodeFacts ServedCluster::facts() {
    std::uint64_t members = 0;
    std::optional<NodeId> silent;
    for (const auto& [node, member] : parts_.state().contents().members) {
        members += member.is_removed() ? 0 : 1;
        silent = member.is_removed() || parts_.probes.is_up(node) ? silent : node;
    }
    std::vector<std::uint64_t> databases;
    for (std::uint64_t number = 0; number < service::kDatabases; ++number) {
        if (parts_.state().keyspace_named(service::database_name(number))) {
            databases.push_back(number);
        }
    }
    return {.id = parts_.world.node(),
            .version = std::string(base::kVersion),
            .members = members,
            .feature_level = parts_.directory.copy().feature_level(),
            .databases = std::move(databases),
            .silent = silent};
}

model::MemoryLimit ServedCluster::limit_of(KeyspaceId chosen) {
    const auto* const keyspace =
        parts_.state().find(parts_.databases.known(chosen).value_or(KeyspaceId()));
    return keyspace == nullptr ? model::MemoryLimit() : keyspace->limit;
}

Task<Result<void>> ServedCluster::set_limit(KeyspaceId chosen, service::LimitChange change,
                                            time::Budget budget) {
    const KeyspaceId id = CO_TRY(co_await parts_.databases.find_or_make(chosen, budget));
    CO_TRY(co_await catch_up(budget));
    const directory::Keyspace* const keyspace = parts_.state().find(id);
    if (keyspace == nullptr) {
        co_return fail(Errc::kNotFound, "the keyspace has been dropped");
    }
    const auto command =
        directory::set_policy(id, *keyspace, &directory::Policy::limit, change.of(keyspace->limit));
    CO_TRY(co_await submit(command, budget));
    co_return co_await catch_up(budget);
}

Task<Result<void>> ServedCluster::change_settings(std::vector<model::SettingChange> changes,
                                                  time::Budget budget) {
    if (!changes.empty()) {
        directory::ChangeSettings command{.id = parts_.world.rng().next(),
                                          .changes = std::move(changes)};
        CO_TRY(co_await submit(std::move(command), budget));
    }
    co_return co_await catch_up(budget);
}

// Reports kRetry as kUnknown: the directory's client retries, and an earlier attempt that got no
// answer may have taken effect, whatever the last attempt was told.
Task<Result<void>> ServedCluster::submit(directory::Command command, time::Budget budget) {
    const auto done = co_await parts_.directory.submit(std::move(command), budget);
    if (done) {
        co_return Result<void>();
    }
    const Errc code = done.error().code;
    co_return fail(code == Errc::kRetry ? Errc::kUnknown : code, done.error().detail);
}

Task<Result<void>> ServedCluster::catch_up(time::Budget budget) {
    if (!co_await parts_.directory.catch_up(budget)) {
        co_return fail(Errc::kUnknown, "this node does not hear the metadata group");
    }
    // Messages between reactors arrive in order. So once each reactor has answered this empty
    // question, it has received the change, and all connections of this node see it.
    static_cast<void>(co_await reactors_.ask_all([](ServedCluster&) { return true; }));
    co_return Result<void>();
}

Task<Result<model::ProposalId>> ServedCluster::new_id() {
    const Hlc stamp = CO_TRY(co_await parts_.txn.clock.stamp());
    co_return model::ProposalId{parts_.world.node().value, parts_.txn.clock.incarnation(),
                                stamp.word};
}

}  // namespace distkv::node
