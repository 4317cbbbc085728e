#include "orphans/list.h"

#include "crdt/elements.h"
#include "orphans/rule.h"

namespace distkv::orphans {

using model::Op;

namespace {

constexpr std::string_view kListPrefix = "_orphans.";
constexpr const char* kValuePrefix = "value:";
constexpr std::size_t kBatchBytes = std::size_t{256} << 10;

Op put_if_absent(Bytes key, Bytes value) {
    return {std::move(key),
            model::Set{.value = std::move(value), .when = model::Set::When::kAbsent}};
}

// One branch may have found a write in its store, and another one in its log, which says more.
void drop_doubles(std::vector<Listed>& all) {
    std::set<std::pair<Hlc, Bytes>> logged;
    std::set<std::pair<Hlc, Bytes>> handled;
    for (const Listed& one : all) {
        if (one.has_request() || one.state != State::kOpen) {
            (one.has_request() ? logged : handled).emplace(one.write.at, one.key);
        }
    }
    std::erase_if(all, [&](const Listed& one) {
        const std::pair write(one.write.at, one.key);
        return one.has_key() && one.state == State::kOpen &&
               (one.has_request() ? handled : logged).contains(write);
    });
}

}  // namespace

std::optional<KeyspaceId> listed_by(const directory::Keyspace& list) {
    if (!list.name.starts_with(kListPrefix) || list.state != directory::KeyspaceState::kLive) {
        return std::nullopt;
    }
    const auto id = crdt::parse_integer(list.name.substr(kListPrefix.size()));
    return id ? std::optional(KeyspaceId{static_cast<std::uint64_t>(*id)}) : std::nullopt;
}

std::vector<List> List::all(const Parts& parts) {
    std::vector<List> lists;
    for (const auto& [id, keyspace] : parts.directory.state().contents().keyspaces) {
        const auto listed = listed_by(keyspace);
        if (listed && parts.coordinator.border().admits(parts.world.node(), id)) {
            lists.push_back(List(parts, *listed, id));
        }
    }
    return lists;
}

Task<Result<List>> List::find_or_make(const Parts& parts, GroupId branch, bool is_strong) {
    const directory::State& state = parts.directory.state();
    const directory::Branch* const found = state.find(branch);
    const directory::Branch* const home =
        found == nullptr || found->is_home() ? found : state.find(found->follows);
    if (home == nullptr) {
        co_return fail(Errc::kRetry, "this region's copy follows no home");
    }
    const KeyspaceId keyspace = home->keyspace;
    directory::Keyspace wanted = *state.find(keyspace);
    wanted.name = std::string(kListPrefix) + to_string(keyspace);
    if (const auto own = state.keyspace_named(wanted.name)) {
        co_return List(parts, keyspace, *own, is_strong);
    }
    wanted.regions = state.find(keyspace)->places();
    // A global partition has no region, and its first one may be dead. This node's is not.
    const model::RegionId first =
        home->region != model::RegionId{} ? home->region : state.find(parts.world.node())->region;
    std::erase(wanted.regions, first);
    wanted.regions.insert(wanted.regions.begin(), first);
    directory::CreateKeyspace create = CO_TRY(parts.plan(wanted));
    create.policy.source = keyspace;
    create.policy.protection = {.acknowledge = directory::Acknowledge::kSemiSync,
                                .strong_only = true};
    const auto made = CO_TRY(co_await parts.directory.submit(std::move(create), parts.budget()));
    CO_TRY(co_await parts.directory.catch_up(parts.budget()));  // Routing needs the new keyspace.
    co_return List(parts, keyspace, made.keyspace, is_strong);
}

Task<Result<model::Reply>> List::ask(std::vector<Op> ops,
                                     std::vector<model::Watched> watched) const {
    model::Context context{.keyspace = own_, .budget = parts_->budget()};
    const directory::Keyspace* const own = parts_->directory.state().find(own_);
    if (is_strong_ && own != nullptr && own->regions.size() > 1) {
        context.write_level = model::WriteLevel::kStrong;
    }
    return parts_->coordinator.execute(
        {.context = std::move(context), .watched = std::move(watched), .ops = std::move(ops)});
}

Task<Result<void>> List::write_in_batches(std::vector<Op> ops) const {
    for (auto next = ops.begin(); next != ops.end();) {
        std::vector<Op> batch;
        for (std::size_t bytes = 0; next != ops.end() && batch.size() < 1024; ++next) {
            bytes += model::bytes_of(*next);
            if (bytes > kBatchBytes && !batch.empty()) {
                break;
            }
            batch.push_back(std::move(*next));
        }
        CHECK(!batch.empty());
        static_cast<void>(CO_TRY(co_await ask(std::move(batch), {})));
    }
    co_return Result<void>();
}

Task<Result<void>> List::add(std::span<const Orphan> orphans) const {
    std::vector<Orphan> entries(orphans.begin(), orphans.end());
    std::vector<Op> values;
    for (Orphan& orphan : entries) {
        orphan.value_bytes = orphan.value.size();
        if (orphan.value_bytes > kShortValueBytes) {
            values.push_back(put_if_absent(kValuePrefix + orphan.id(), orphan.value));
            orphan.value.resize(kShortValueBytes);
        }
    }
    CO_TRY(co_await write_in_batches(std::move(values)));
    const std::vector<Orphan*> all = pointers_to(entries);
    for (std::span<Orphan* const> rest = all; !rest.empty();) {
        std::vector<Op> ops;
        for (const Orphan* orphan : rest.first(count_of_step(rest))) {
            ops.push_back(put_if_absent(orphan->id(), encode(*orphan)));
        }
        rest = rest.subspan(ops.size());
        static_cast<void>(CO_TRY(co_await ask(std::move(ops), {})));
    }
    co_return Result<void>();
}

Task<Result<void>> List::remove(std::span<const Listed> orphans) const {
    std::vector<Op> ops;
    for (const Listed& orphan : orphans) {
        ops.push_back({orphan.id(), model::Remove{}});
        ops.push_back({kValuePrefix + orphan.id(), model::Remove{}});
    }
    return write_in_batches(std::move(ops));
}

Task<Result<void>> List::read_into(std::span<const Op> gets, std::vector<Listed>& all) const {
    CHECK(!gets.empty());
    auto reply = co_await ask(std::vector(gets.begin(), gets.end()), {});
    if (!reply && reply.error().code == Errc::kInvalid && gets.size() > 1) {  // Reply too long.
        CO_TRY(co_await read_into(gets.first(gets.size() / 2), all));
        co_return co_await read_into(gets.subspan(gets.size() / 2), all);
    }
    const model::Reply read = CO_TRY(std::move(reply));
    CHECK(read.answers.size() == gets.size());
    for (const model::OpReply& each : read.answers) {
        const auto* bytes = std::get_if<model::MaybeBytes>(&each.answer);
        if (bytes != nullptr && *bytes) {
            Orphan orphan = CO_TRY(decode_orphan(**bytes));
            all.push_back({std::move(orphan), keyspace_, each.version});
        }
    }
    co_return Result<void>();
}

Task<Result<std::vector<Listed>>> List::read() const {
    std::vector<Listed> all;
    std::set<Bytes> seen;  // A scan may repeat keys.
    for (std::optional<model::ScanPlace> from = model::ScanPlace{}; from;) {
        const model::Context context{.keyspace = own_, .budget = parts_->budget()};
        const model::ScanPage page =
            CO_TRY(co_await parts_->coordinator.scan(context, *from, model::kScanKeysMax));
        std::vector<Op> gets;
        for (const model::ScannedKey& each : page.keys) {
            if (!each.key.starts_with(kValuePrefix) && seen.insert(each.key).second) {
                gets.push_back({each.key, model::Get{}});
            }
        }
        if (!gets.empty()) {
            CO_TRY(co_await read_into(gets, all));
        }
        from = page.next;
    }
    drop_doubles(all);
    std::ranges::sort(all, {}, [](const Listed& one) {
        return std::tie(one.write.at, one.slot, one.key, one.number, one.kind);
    });
    co_return all;
}

Task<Result<Bytes>> List::whole_value(const Orphan& orphan) const {
    if (orphan.value_bytes <= orphan.value.size()) {
        co_return orphan.value;
    }
    std::vector<Op> get{{kValuePrefix + orphan.id(), model::Get{}}};
    model::Reply reply = CO_TRY(co_await ask(std::move(get), {}));
    auto* bytes = std::get_if<model::MaybeBytes>(&reply.answers.front().answer);
    if (bytes == nullptr || !*bytes) {
        co_return fail(Errc::kCorrupt, "the value of orphan " + orphan.id() + " is missing");
    }
    co_return std::move(**bytes);
}

Task<Result<bool>> List::save(std::span<Listed> orphans) const {
    CHECK(!orphans.empty());
    std::vector<Op> ops;
    std::vector<model::Watched> watched;
    for (const Listed& orphan : orphans) {
        ops.push_back({orphan.id(), model::Set{.value = encode(orphan)}});
        watched.push_back({ops.back().key, orphan.version});
    }
    const model::Reply reply = CO_TRY(co_await ask(std::move(ops), std::move(watched)));
    if (reply.watched_changed) {
        co_return false;
    }
    CHECK(reply.answers.size() == orphans.size());
    for (std::size_t i = 0; i < orphans.size(); ++i) {
        orphans[i].version = reply.answers[i].version;
    }
    co_return true;
}

Task<Result<std::vector<Listed>>> list_all(Parts parts) {
    CO_TRY(co_await parts.directory.catch_up(parts.budget()));
    std::vector<Listed> all;
    for (const List& list : List::all(parts)) {
        std::vector<Listed> some = CO_TRY(co_await list.read());
        std::ranges::move(some, std::back_inserter(all));
    }
    co_return all;
}

}  // namespace distkv::orphans
