#include "memory_cluster/memory_cluster.h"

#include "commands/evaluate.h"
#include "commands/request.h"
#include "commands/workspace.h"
#include "consistency/certify.h"
#include "consistency/need.h"
#include "storage/change_set.h"

namespace distkv::memory_cluster {

using model::Op;
using model::OpReply;
using model::Reply;
using service::Keyspace;
using service::Member;
using service::Region;
using service::ScanFrom;
using service::ScannedKey;
using service::ScanPage;
using service::ServedSlots;

namespace {

constexpr KeyspaceId kNothingYet{1000};  // The empty keyspace of a lagging replica.
constexpr model::RegionId kUs{2};

}  // namespace

MemoryCluster::MemoryCluster(World& world) : world_(world), happened_(world.scheduler()) {
    keyspaces_[{1}];
    keyspaces_[{2}];
    keyspaces_[{3}];
    keyspaces_[kNothingYet];
    const Member one{.id = {1}, .host = "10.0.0.1", .port = 7001};
    const Member two{.id = {2}, .host = "10.0.0.2", .port = 7001};
    served = {{.slots = {.from = {0}, .until = {8192}}, .members = {one, two}, .led = true},
              {.slots = {.from = {8192}, .until = {16384}}, .members = {one, two}, .led = true}};
}

Hlc MemoryCluster::now() {
    return std::max(Hlc::at(world_.wall_now()), last_);
}

model::Dot MemoryCluster::next_dot() {
    last_ = {now().word + 1};
    return {last_, {model::RegionId{1}, 1}};
}

void MemoryCluster::make_hash(const Bytes& key, KeyspaceId keyspace) {
    const Op op{key, model::Call{.words = {"HSET", key, "f", "v"}, .writes = true}};
    CHECK(run(keyspace, {&op, 1}).has_value());
}

// Keeps only the newest version of each cell.
Result<std::vector<OpReply>> MemoryCluster::run(KeyspaceId keyspace, std::span<const Op> ops) {
    KeyStates& keys = keyspaces_[keyspace];
    commands::WholeKeys source(
        [&](ByteView key) -> Result<const crdt::KeyState*> { return &keys[Bytes(key)]; });
    commands::Workspace workspace(source);
    const bool writes =
        std::ranges::any_of(ops, [](const Op& op) { return model::writes(op.action); });
    const model::Dot first = writes ? next_dot() : model::Dot();
    workspace.begin(now(), first, seen_);
    workspace.set_notified(settings_.text_of(model::kNotifiedSetting));
    model::Reply reply;
    TRY(commands::evaluate(workspace, ops, now().word + first.hlc.word, reply));
    const commands::Written written = TRY(workspace.finish());
    last_ = std::max(last_, workspace.writer().dot.hlc);
    for (const model::Event& message : written.messages) {
        events_.push_back({&keys, model::slot_of(ops.front().key), last_, message});
    }
    for (const auto& [name, key] : workspace.keys()) {
        if (key.changed) {
            events_.push_back(
                {&keys, model::slot_of(name), last_, {.name = name, .text = writer_}});
        }
    }
    happened_.wake_all();
    const storage::ChangeSet changes = storage::decode_change_set(written.changes, {}).value();
    for (const storage::KeyChange& change : changes.keys) {
        crdt::KeyState& state = keys[change.name.key];
        for (const crdt::Effect& effect : change.effects) {
            state.put(effect);
            seen_.raise(effect.cell.dot);
        }
        for (const storage::RowName& row : change.superseded) {
            if (const crdt::Cell* cell = state.find(row.field); cell && cell->dot == row.dot) {
                state.erase(row.field);
            }
        }
        state.summary = change.summary.value_or(state.summary);
        written_[change.name.key] = last_;
    }
    return std::move(reply.answers);
}

bool MemoryCluster::is_as_it_was(KeyStates& keys, const model::Watched& watched) {
    const model::Version version = commands::version_of(keys[watched.key], now());
    if (version != model::Version() || !model::is_absence(watched.version)) {
        return version == watched.version;
    }
    return watched.version == model::Version() || written_[watched.key] <= watched.version.hlc;
}

Result<Reply> MemoryCluster::carry_out(KeyspaceId keyspace, std::span<const Op> ops,
                                       std::span<const model::Watched> watched) {
    KeyStates& keys = keyspaces_.at(keyspace);
    std::set<std::uint64_t> partitions;
    for (const Op& op : ops) {
        partitions.insert(branch_of(keyspace, op.key));
    }
    for (const model::Watched& each : watched) {
        partitions.insert(branch_of(keyspace, each.key));
    }
    if (std::ranges::any_of(partitions, [&](auto each) { return broken.contains(each); })) {
        return fail(Errc::kRetry, "no leader");
    }
    Reply reply{.at = now()};
    for (const model::Watched& each : watched) {
        if (!is_as_it_was(keys, each)) {
            reply.watched_changed = true;
            return reply;
        }
    }
    reply.answers = TRY(run(keyspace, ops));
    reply.at = now();
    return reply;
}

Task<Result<Reply>> MemoryCluster::run(model::Context context, std::vector<Op> ops,
                                       std::vector<model::Watched> watched) {
    if (auto reply = watched.empty() ? from_memory(context, ops) : std::nullopt) {
        co_return *std::move(reply);
    }
    ++requests;
    co_await world_.sleep_for(round);
    if (fails) {
        co_return std::unexpected(*fails);
    }
    writer_ = context.client.name;
    auto reply = carry_out(context.keyspace, ops, watched);
    if (reply) {
        certify(context, false, reply->at);
    }
    co_return reply;
}

std::optional<model::ValueView> MemoryCluster::get_now(const model::Context& context, SlotId slot,
                                                       ByteView key) {
    if (consistency::need_of(context).needs_home() && led_elsewhere(context.keyspace, slot)) {
        return std::nullopt;
    }
    const Op get{Bytes(key), model::Get{}};
    const auto reply = from_memory(context, {&get, 1});
    const model::OpReply* const got = reply && *reply ? &(*reply)->answers.front() : nullptr;
    const auto* const value =
        got != nullptr ? std::get_if<model::MaybeBytes>(&got->answer) : nullptr;
    if (value == nullptr) {
        return std::nullopt;
    }
    got_ = value->value_or("");
    return model::ValueView{got_, *value ? got->version : model::Dot{.hlc = (*reply)->at}, !*value};
}

std::optional<Result<Reply>> MemoryCluster::from_memory(const model::Context& context,
                                                        std::span<const Op> ops) {
    if (!answers_at_once || fails || context.as_of ||
        std::ranges::any_of(ops, model::writes, &Op::action)) {
        return std::nullopt;
    }
    model::Context asked = context;
    const Result<bool> by_replica = takes_replica(asked);
    if (!by_replica || asked.level != context.level) {
        return std::nullopt;
    }
    if (context.explanation != nullptr) {
        context.explanation->add({.kind = model::StepKind::kFoundInMemory, .node = {1}});
    }
    auto reply = carry_out(replicas_lag && *by_replica ? kNothingYet : context.keyspace, ops, {});
    if (reply && *by_replica) {
        reply->age_us = age_us;
        reply->at = std::min(reply->at, arrived);
    }
    if (reply) {
        certify(context, *by_replica, reply->at);
    }
    return reply;
}

Result<bool> MemoryCluster::takes_replica(model::Context& context) const {
    const bool lags =
        replicas_lag || (context.level == model::Level::kSession && context.seen > arrived);
    if (context.level == model::Level::kStrong || context.level == model::Level::kEventual ||
        !lags) {
        return context.level != model::Level::kStrong;
    }
    if (context.on_lag == model::OnLag::kFail) {
        return fail(Errc::kRedirect, "it has not come here yet");
    }
    const bool downgrade = context.on_lag == model::OnLag::kDowngrade;
    context.level = downgrade ? model::Level::kEventual : model::Level::kStrong;
    return downgrade;
}

void MemoryCluster::certify(const model::Context& context, bool by_replica, Hlc at) const {
    if (context.certificate != nullptr) {
        consistency::add_part(*context.certificate,
                              {.level = by_replica ? context.level : model::Level::kStrong,
                               .age_us = by_replica ? age_us : 0,
                               .at = at,
                               .node = {by_replica && context.client.region != kUs ? 1U : 2U}});
    }
}

Task<std::vector<Result<model::Done>>> MemoryCluster::run_each(model::Context context,
                                                               std::span<const Op> ops) {
    std::vector<Result<model::Done>> results;
    if (auto reply = from_memory(context, ops); reply && *reply) {
        for (model::OpReply& each : (*reply)->answers) {
            results.emplace_back(model::Done{std::move(each), (*reply)->at, (*reply)->age_us});
        }
        co_return results;
    }
    ++requests;
    co_await world_.sleep_for(round);
    const bool reads = std::ranges::none_of(ops, [](const Op& op) { return writes(op.action); });
    const Result<bool> by_replica = reads ? takes_replica(context) : false;
    if (!by_replica) {
        co_return std::vector<Result<model::Done>>(ops.size(), std::unexpected(by_replica.error()));
    }
    context.keyspace = replicas_lag && *by_replica ? kNothingYet : context.keyspace;
    for (const Op& op : ops) {
        if (fails) {
            results.emplace_back(std::unexpected(*fails));
        } else if (ops.size() > together_max) {
            results.emplace_back(fail(Errc::kInvalid, "too much at once"));
        } else if (writer_ = context.client.name;
                   auto reply = carry_out(context.keyspace, {&op, 1}, {})) {
            certify(context, *by_replica, reply->at);
            results.emplace_back(model::Done{std::move(reply->answers.front()), reply->at, {}});
        } else {
            results.emplace_back(std::unexpected(std::move(reply).error()));
        }
    }
    co_return results;
}

// Returns only the current version.
Task<Result<model::PastPage>> MemoryCluster::versions(model::Context context, Bytes key, Hlc until,
                                                      std::uint64_t versions_max) {
    CHECK(versions_max >= 1);
    const auto seen = CO_TRY(carry_out(
        context.keyspace, std::vector<Op>{{key, model::Look{}}, {key, model::Get{}}}, {}));
    model::PastPage page{.kept_from = {1}, .goes_on = until != Hlc{}};
    page.versions.push_back({.at = seen.answers[0].version.hlc,
                             .info = std::get<model::KeyInfo>(seen.answers[0].answer),
                             .value = {}});
    if (const auto* value = std::get_if<model::MaybeBytes>(&seen.answers[1].answer)) {
        page.versions.front().value = *value;
    }
    co_return page;
}

std::vector<model::SlotRange> MemoryCluster::partitions(KeyspaceId /*keyspace*/) {
    return {{{0}, {model::kSlots / 2}}, {{model::kSlots / 2}, {model::kSlots}}};
}

Task<Result<model::EventPage>> MemoryCluster::listen(model::EventQuery query) {
    for (co_await world_.sleep_for(round);; co_await happened_.wait()) {
        if (fails) {
            co_return std::unexpected(*fails);
        }
        model::EventPage page{.until = std::max(last_, Hlc{1}),
                              .has_gap = query.after == Hlc{} || query.after < forgotten};
        for (const auto& [keyspace, slot, at, event] : events_) {
            if (!page.has_gap && at > query.after && keyspace == &keyspaces_.at(query.keyspace) &&
                (slot.value < model::kSlots / 2) == (query.slot.value == 0) &&
                (event.kind == model::Event::Kind::kChanged) ==
                    (query.topic == model::Topic::kChanges)) {
                page.events.push_back(event);
            }
        }
        if (page.has_gap || !page.events.empty()) {
            page.until = std::max(page.until, forgotten);
            co_return page;
        }
    }
}

std::vector<ScannedKey> MemoryCluster::living(KeyspaceId keyspace) {
    std::vector<ScannedKey> living;
    for (const auto& [key, state] : keyspaces_.at(keyspace)) {
        const OpReply reply = commands::answer(model::Look{}, state, now());
        if (const auto type = std::get<model::KeyInfo>(reply.answer).type; type != 0) {
            living.push_back({.key = key, .type = type});
        }
    }
    return living;
}

Task<Result<ScanPage>> MemoryCluster::scan(model::Context context, ScanFrom from) {
    co_await world_.sleep_for(round);
    const std::vector<ScannedKey> all = living(context.keyspace);
    if (fails) {
        co_return std::unexpected(*fails);
    }
    if (from.is_anywhere) {
        from.cursor = world_.rng().below(std::max<std::size_t>(all.size(), 1));
    }
    if (from.cursor > all.size()) {
        co_return fail(Errc::kInvalid, "ERR invalid cursor");
    }
    const std::size_t end = std::min(all.size(), from.cursor + from.keys_max);
    ScanPage page{.next = end == all.size() ? 0 : end, .keys = {}, .at = now()};
    page.keys.assign(all.begin() + static_cast<std::ptrdiff_t>(from.cursor),
                     all.begin() + static_cast<std::ptrdiff_t>(end));
    co_return page;
}

Task<Result<Hlc>> MemoryCluster::walk_keys(model::Context context, TakeKey take) {
    const ScanFrom from{.keys_max = SIZE_MAX};
    ScanPage page = CO_TRY(co_await scan(std::move(context), from));
    for (ScannedKey& each : page.keys) {
        CO_TRY(take(std::move(each.key)));
    }
    co_return page.at;
}

Task<Result<model::KeyCount>> MemoryCluster::count_keys(model::Context context) {
    co_await world_.sleep_for(round);
    if (fails) {
        co_return std::unexpected(*fails);
    }
    co_return model::KeyCount{.keys = living(context.keyspace).size(), .at = now()};
}

Task<Result<Hlc>> MemoryCluster::flush(model::Context context) {
    co_await world_.sleep_for(round);
    if (fails) {
        co_return std::unexpected(*fails);
    }
    for (const ScannedKey& each : living(context.keyspace)) {
        keyspaces_.at(context.keyspace).erase(each.key);
        written_[each.key] = next_dot().hlc;
    }
    co_return now();
}

Task<Result<void>> MemoryCluster::change_settings(std::vector<model::SettingChange> changes,
                                                  time::Budget /*budget*/) {
    co_await world_.sleep_for(round);
    if (fails) {
        co_return std::unexpected(*fails);
    }
    co_return settings_.change(changes);
}

Task<Result<void>> MemoryCluster::set_limit(KeyspaceId keyspace, service::LimitChange change,
                                            time::Budget /*budget*/) {
    limits_[keyspace] = change.of(limits_[keyspace]);
    co_return Result<void>();
}

Result<Keyspace> MemoryCluster::find_keyspace(ByteView name) {
    if (name == service::kDefaultKeyspace) {
        return Keyspace{.id = {1}, .name = "default"};
    }
    if (name == "other" || name == "db1") {
        return Keyspace{.id = {name == "db1" ? 2U : 3U}, .name = Bytes(name)};
    }
    return fail(Errc::kNotFound, "no such keyspace");
}

Result<Region> MemoryCluster::find_region(ByteView name) {
    if (name != "us-east" && name != "eu-west") {
        return fail(Errc::kInvalid, "there is no such region");
    }
    return Region{.id = name == "us-east" ? kUs : model::RegionId{1}, .name = std::string(name)};
}

Result<std::vector<ServedSlots>> MemoryCluster::slot_map(KeyspaceId /*keyspace*/) {
    return served;
}

std::optional<Member> MemoryCluster::led_elsewhere(KeyspaceId /*keyspace*/, SlotId slot) {
    for (const ServedSlots& each : served) {
        if (each.led && each.slots.from <= slot && slot < each.slots.until &&
            each.members.front().id != facts().id) {
            return each.members.front();
        }
    }
    return std::nullopt;
}

}  // namespace distkv::memory_cluster
