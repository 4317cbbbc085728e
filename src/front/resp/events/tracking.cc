#include "resp/events/tracking.h"

#include "commands/coordination/guard.h"
#include "commands/table.h"
#include "consistency/need.h"
#include "model/slot.h"
#include "resp/session.h"

namespace distkv::resp {

namespace {

// Per keyspace: about a million short keys. Beyond it, keys are invalidated to make room.
constexpr std::size_t kTrackedBytesMax = std::size_t{128} << 20;
constexpr std::size_t kBytesOfReader = 128;

bool skips_writes_of(const Connection& client, ByteView writer) {
    return client.tracked->skips_own && writer == client.tracked->own_name;
}

void push_invalidation(Connection& told, const std::set<Bytes>& keys) {
    const bool is_resp3 = told.version == wire::RespVersion::k3;
    Bytes push;
    wire::RespWriter out(push, told.version);
    out.push(is_resp3 ? 2 : 3);
    out.bulk(is_resp3 ? "invalidate" : "message");
    if (!is_resp3) {
        out.bulk("__redis__:invalidate");
    }
    keys.empty() ? out.null() : out.array(keys.size());
    for (const Bytes& key : keys) {
        out.bulk(key);
    }
    if (!keys.empty() || !told.pushes.ends_with(push)) {  // Each partition reports a FLUSHDB.
        told.push(push);
    }
}

}  // namespace

Tracking::Watch& Tracking::join(const Connection& client) {
    Watch& watch = watches_[client.keyspace->id];
    if (watch.clients.insert(client.id).second) {
        watch.keyspace = client.keyspace->name;
        watch_.listen(client.keyspace->id);
        if (client.tracked->broadcasts) {
            watch.broadcast.insert(client.id);
        }
    }
    return watch;
}

void Tracking::start(Connection& client) {
    clients_.emplace(client.id, &client);
    client.tracked->own_name =
        client.peer.substr(0, 40) + " at node " + to_string(cluster_.facts().id);
    join(client);
}

void Tracking::stop(Connection& client) {
    if (!std::exchange(client.tracked, std::nullopt)) {
        return;
    }
    clients_.erase(client.id);
    for (auto& [keyspace, watch] : watches_) {
        watch.clients.erase(client.id);
        watch.broadcast.erase(client.id);
    }
    std::erase_if(watches_, [](const auto& each) { return each.second.clients.empty(); });
}

void Tracking::note_tracked_reads(const Connection& client, std::span<const model::Op> ops) {
    Watch& watch = join(client);
    const Tracked& how = *client.tracked;
    const bool tracks = !how.broadcasts && how.caches();
    const auto note = [&](ByteView key, bool writes) {
        if (writes) {
            note_write(watch, client, key);
        } else if (tracks) {
            note_read(watch, client.id, key);
        }
    };
    for (const model::Op& op : ops) {
        if (!model::is_wide(op)) {
            note(op.key, model::writes(op.action));
            continue;
        }
        if (commands::is_guarded(op)) {
            note_tracked_reads(client, commands::ops_within(op));
            continue;
        }
        const model::CallWords& words = std::get<model::Call>(op.action).words;
        const commands::Command& command = *commands::row_for(words);
        for (const ByteView key : command.keys.in(words)) {
            note(key, model::writes(op.action) && command.group != "scripting");
        }
    }
}

// Invalidates a key that the client writes, together with the reply. The change itself is heard
// later, and by then the client could have taken the old value from its cache.
void Tracking::note_write(Watch& watch, const Connection& client, ByteView key) {
    const auto found = watch.readers.find(key);
    if (client.tracked->skips_own || found == watch.readers.end() ||
        found->second.erase(client.id) == 0) {
        return;
    }
    --watch.reader_count;
    watch.bytes -= kBytesOfReader + key.size();
    if (found->second.empty()) {
        watch.readers.erase(found);
    }
    invalidate(client.id, {Bytes(key)});
}

void Tracking::note_read(Watch& watch, std::uint64_t client, ByteView key) {
    if (watch.readers[Bytes(key)].insert(client).second) {
        ++watch.reader_count;
        watch.bytes += kBytesOfReader + key.size();
    }
    while (watch.bytes > kTrackedBytesMax) {
        const auto next = watch.readers.upper_bound(key);
        forget(watch, next == watch.readers.end() ? watch.readers.begin() : next, {});
    }
}

void Tracking::adjust(const Connection& client, std::span<const model::Op> ops,
                      model::Context& context) const {
    if (client.tracked->skips_own) {
        context.client.name = client.tracked->own_name;
    }
    for (const model::Op& op : ops) {
        if (!MUTANT(resp_tracks_stale_reads)) {
            watch_.catch_up(context, model::slot_of(op.key));
        }
    }
}

Duration Tracking::age(const Connection& client) {
    // Inside EXEC, invalidations are still queued behind the reply, so no age can be promised.
    Duration oldest = client.pushes.empty() ? Duration() : consistency::kAnyAge;
    for (const auto& [keyspace, watch] : watches_) {
        if (watch.clients.contains(client.id)) {
            oldest = std::max(oldest, watch_.age(keyspace));
        }
    }
    return oldest;
}

Tracking::Sizes Tracking::sizes() const {
    Sizes all;
    for (const auto& [keyspace, watch] : watches_) {
        all.keys += watch.readers.size();
        all.readers += watch.reader_count;
    }
    std::set<ByteView> prefixes;
    for (const auto& [id, client] : clients_) {
        prefixes.insert(client->tracked->prefixes.begin(), client->tracked->prefixes.end());
    }
    all.prefixes = prefixes.size();
    return all;
}

bool Tracking::wants(KeyspaceId keyspace) const {
    return watches_.contains(keyspace);
}

void Tracking::hear(KeyspaceId keyspace, const model::Event& event) {
    if (!wants(keyspace)) {
        return;
    }
    Watch& watch = watches_[keyspace];
    if (const auto found = watch.readers.find(event.name); found != watch.readers.end()) {
        forget(watch, found, event.text);
    }
    for (const std::uint64_t id : watch.broadcast) {
        const Connection& client = *clients_.at(id);
        const std::vector<Bytes>& prefixes = client.tracked->prefixes;
        const auto prefix = std::ranges::find_if(
            prefixes, [&](ByteView each) { return event.name.starts_with(each); });
        if (prefix != prefixes.end() && !skips_writes_of(client, event.text) &&
            client.may_see(*command_table().find("client|tracking"), watch.keyspace, event.name)) {
            gathered_[{id, *prefix}].insert(event.name);
        }
    }
}

void Tracking::end_page() {
    for (auto& [client_and_prefix, keys] : std::exchange(gathered_, {})) {
        if (clients_.contains(client_and_prefix.first)) {
            invalidate(client_and_prefix.first, std::move(keys));
        }
    }
}

void Tracking::miss(KeyspaceId keyspace, model::SlotRange /*slots*/) {
    if (wants(keyspace)) {
        for (const std::uint64_t id : watches_[keyspace].clients) {
            invalidate(id, {});
        }
        if (cluster_.topology().partitions(keyspace).empty()) {  // It was dropped.
            watches_.erase(keyspace);
        }
    }
}

void Tracking::forget(Watch& watch, Readers::iterator key, ByteView writer) {
    for (const std::uint64_t id : key->second) {
        if (watch.clients.contains(id) && !watch.broadcast.contains(id) &&
            !skips_writes_of(*clients_.at(id), writer)) {
            invalidate(id, {key->first});
        }
        watch.bytes -= kBytesOfReader + key->first.size();
    }
    watch.reader_count -= key->second.size();
    watch.readers.erase(key);
}

// An empty set of keys tells the client to drop its whole cache.
void Tracking::invalidate(std::uint64_t id, std::set<Bytes> keys) {
    Connection& client = *clients_.at(id);
    const Tracked& how = *client.tracked;
    if (how.redirect != 0) {
        reactors_.tell(sessions_.reactor_of(how.redirect),
                       [id, to = how.redirect, keys = std::move(keys)](Tracking& there) {
                           there.redirect(id, to, keys);
                       });
    } else if (client.version == wire::RespVersion::k3) {
        push_invalidation(client, keys);
    }
}

void Tracking::redirect(std::uint64_t from, std::uint64_t to, const std::set<Bytes>& keys) {
    RespSession* const other = sessions_.find(to);
    if (other == nullptr) {
        reactors_.tell(sessions_.reactor_of(from),
                       [from](Tracking& there) { there.tell_of_broken_redirect(from); });
    } else if (Connection& told = other->client();
               told.version == wire::RespVersion::k3 || !told.subscribed.empty()) {
        push_invalidation(told, keys);
    }
}

void Tracking::tell_of_broken_redirect(std::uint64_t id) {
    const auto found = clients_.find(id);
    if (found == clients_.end()) {
        return;
    }
    Connection& client = *found->second;
    client.tracked->is_broken = true;
    if (client.version == wire::RespVersion::k3) {
        Bytes push;
        wire::RespWriter out(push, client.version);
        out.push(2);
        out.bulk("tracking-redir-broken");
        out.integer(static_cast<std::int64_t>(client.tracked->redirect));
        client.push(push);
    }
}

}  // namespace distkv::resp
