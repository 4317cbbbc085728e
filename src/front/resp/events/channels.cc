#include "resp/events/channels.h"

#include "resp/command.h"
#include "resp/command_table.h"
#include "wire/resp/resp_writer.h"

namespace distkv::resp {

using service::Keyspace;
using Kind = Subscriptions::Kind;

namespace {

constexpr std::size_t kAudiencesBytesMax = 4096;

// The key that a notification is about. Only subscribers whose rights cover it get the
// notification.
struct About {
    ByteView keyspace;
    ByteView key;
    std::optional<ByteView> label = {};  // If set, only to those who call their keyspace that.

    [[nodiscard]] bool concerns(const Connection& client, ByteView command) const {
        return (!label || client.subscribed.database == *label) &&
               client.may_see(*command_table().find(command), keyspace, key);
    }
};

// The push is encoded once; versions differ only in its first byte.
void push_to(const std::map<std::uint64_t, Connection*>& clients,
             std::initializer_list<ByteView> words, const std::optional<About>& about) {
    Bytes push;
    wire::RespWriter out(push);
    out.array(words.size());
    std::ranges::for_each(words, [&out](ByteView word) { out.bulk(word); });
    const ByteView command = *words.begin() == "pmessage" ? "psubscribe" : "subscribe";
    for (const auto& [id, client] : clients) {
        if (client == nullptr) {
            continue;
        }
        push[0] = client->version == wire::RespVersion::k3 ? '>' : '*';
        if (!about || about->concerns(*client, command)) {
            client->push(push);
        }
    }
}

void deliver(const Channels::Subscribers& subscribers, ByteView word, ByteView channel,
             ByteView message, const std::optional<About>& about = {}) {
    if (const auto found = subscribers.find(channel); found != subscribers.end()) {
        push_to(found->second, {word, channel, message}, about);
    }
}

}  // namespace

KeyspaceId Channels::space_of(const Keyspace& keyspace) {
    return service::database_named(keyspace.name) ? KeyspaceId{} : keyspace.id;
}

Task<Result<void>> Channels::prepare(const Connection& client, time::Budget budget) {
    const KeyspaceId space = space_of(*client.keyspace);
    if (space != KeyspaceId{}) {
        Heard& heard = heard_[space];
        heard.space = space;
        heard.name = client.keyspace->name;
        heard.labels.insert(client.database);
        return watch_.begun({space}, budget);
    }
    std::vector<KeyspaceId> databases;
    for (std::uint64_t number = 0; number < service::kDatabases; ++number) {
        if (const auto database =
                cluster_.topology().find_keyspace(service::database_name(number))) {
            heard_[database->id] = {space, database->name, {std::to_string(number)}};
            databases.push_back(database->id);
        }
    }
    return watch_.begun(std::move(databases), budget);
}

void Channels::subscribe(Connection& client, Kind kind, ByteView name) {
    if (client.subscribed.empty()) {
        client.subscribed.space = space_of(*client.keyspace);
        client.subscribed.keyspace = client.keyspace->name;
        client.subscribed.database = client.database;
    }
    if (client.subscribed.names[kind].emplace(name).second) {
        client.subscribed.bytes += Subscriptions::kBytesOfEach + name.size();
        spaces_[client.subscribed.space][kind][Bytes(name)].emplace(client.id, &client);
        ++own_[client.subscribed.space];
        client.has_told_reactors = !reactors_.is_alone();
        reactors_.tell_others([kind, space = client.subscribed.space, id = client.id,
                               name = Bytes(name)](Channels& there) {
            there.spaces_[space][kind][name].emplace(id, nullptr);
        });
    }
}

void Channels::unsubscribe(Connection& client, Kind kind, ByteView name) {
    const auto own = client.subscribed.names[kind].find(name);
    if (own == client.subscribed.names[kind].end()) {
        return;
    }
    --own_[client.subscribed.space];
    client.has_told_reactors = !reactors_.is_alone();
    reactors_.tell_all([kind, space = client.subscribed.space, id = client.id,
                        name = Bytes(name)](Channels& there) {
        Subscribers& all = there.spaces_[space][kind];
        const auto found = all.find(name);
        found->second.erase(id);
        if (found->second.empty()) {
            all.erase(found);
        }
    });
    client.subscribed.bytes -= Subscriptions::kBytesOfEach + name.size();
    client.subscribed.names[kind].erase(own);
}

void Channels::unsubscribe_all(Connection& client) {
    for (const Kind kind : {Kind::kChannel, Kind::kPattern, Kind::kShard}) {
        while (!client.subscribed.names[kind].empty()) {
            unsubscribe(client, kind, *client.subscribed.names[kind].begin());
        }
    }
}

const Channels::Subscribers& Channels::subscribers(const Keyspace& keyspace, Kind kind) const {
    const auto found = spaces_.find(space_of(keyspace));
    return found == spaces_.end() ? nobody_ : found->second[kind];
}

std::size_t Channels::receivers(const Keyspace& keyspace, bool is_sharded, ByteView channel) const {
    const Subscribers& named = subscribers(keyspace, is_sharded ? Kind::kShard : Kind::kChannel);
    const auto found = named.find(channel);
    std::size_t count = found == named.end() ? 0 : found->second.size();
    for (const auto& [pattern, clients] :
         is_sharded ? nobody_ : subscribers(keyspace, Kind::kPattern)) {
        count += matches(pattern, channel) ? clients.size() : 0;
    }
    return count;
}

bool Channels::has_subscribers(const Keyspace& keyspace) const {
    const auto found = spaces_.find(space_of(keyspace));
    return found != spaces_.end() && !std::ranges::all_of(found->second, &Subscribers::empty);
}

std::vector<model::Audience> Channels::audiences(const Keyspace& keyspace,
                                                 wire::RespArguments named) const {
    static_assert(Kind::kPattern == std::to_underlying(model::Audience::Kind::kPattern) &&
                  Kind::kShard == std::to_underlying(model::Audience::Kind::kShard));
    std::vector<model::Audience> found;
    std::set<const Subscribers::value_type*> taken;
    std::size_t bytes = 0;
    const auto take = [&](Kind kind, const Subscribers::value_type& each) {
        if (bytes < kAudiencesBytesMax && taken.insert(&each).second) {
            found.push_back(
                {static_cast<model::Audience::Kind>(kind), each.first, each.second.size()});
            bytes += sizeof(std::uint64_t) + each.first.size();
        }
        return bytes < kAudiencesBytesMax;
    };
    for (const Kind kind : {Kind::kChannel, Kind::kShard}) {
        const Subscribers& all = subscribers(keyspace, kind);
        for (const ByteView name : named) {
            if (const auto each = all.find(name); each != all.end()) {
                take(kind, *each);
            }
        }
    }
    for (const Kind kind : {Kind::kPattern, Kind::kChannel, Kind::kShard}) {
        for (const auto& each : subscribers(keyspace, kind)) {
            if (!take(kind, each)) {
                return found;
            }
        }
    }
    return found;
}

void Channels::notify_of_miss(const Keyspace& keyspace, ByteView key) {
    if (!spaces_.empty() && cluster_.settings().text_of(model::kNotifiedSetting).contains('m')) {
        reactors_.tell_all(
            [keyspace, key = Bytes(key)](Channels& there) { there.hear_of_miss(keyspace, key); },
            world::IfFull::kDrop);
    }
}

void Channels::hear_of_miss(const Keyspace& keyspace, ByteView key) {
    // The search is by name, since a numbered database may be watched under its placeholder id.
    const auto heard = std::ranges::find_if(heard_, [&keyspace](const auto& each) {
        return each.second.name == keyspace.name && each.second.space == space_of(keyspace);
    });
    if (heard != heard_.end()) {
        hear(heard->first, {model::Event::Kind::kNotified, Bytes(key), "keymiss"});
    }
}

bool Channels::wants(KeyspaceId keyspace) const {
    const auto found = own_.find(heard_.at(keyspace).space);
    return found != own_.end() && found->second > 0;
}

void Channels::hear(KeyspaceId keyspace, const model::Event& event) {
    const Heard& from = heard_.at(keyspace);
    const Space& space = spaces_[from.space];
    std::optional<About> about;
    const auto publish = [&](ByteView channel, ByteView message) {
        deliver(space[Kind::kChannel], "message", channel, message, about);
        for (const auto& [pattern, clients] : space[Kind::kPattern]) {
            if (matches(pattern, channel)) {
                push_to(clients, {"pmessage", pattern, channel, message}, about);
            }
        }
    };
    if (event.kind == model::Event::Kind::kShardPublished) {
        deliver(space[Kind::kShard], "smessage", event.name, event.text);
    } else if (event.kind == model::Event::Kind::kPublished) {
        publish(event.name, event.text);
    } else {
        const ByteView wanted = cluster_.settings().text_of(model::kNotifiedSetting);
        for (const std::string& label : from.labels) {
            about = {from.name, event.name};
            if (from.space != KeyspaceId{}) {
                about->label = label;  // As in Redis, a subscriber hears all of databases 0 to 15.
            }
            if (wanted.contains('K')) {
                publish("__keyspace@" + label + "__:" + event.name, event.text);
            }
            if (wanted.contains('E')) {
                publish("__keyevent@" + label + "__:" + event.text, event.name);
            }
        }
    }
}

// Messages may have been missed, so the subscribers are disconnected. As in Redis, a subscriber
// that stays connected can then be sure that it has missed nothing.
void Channels::miss(KeyspaceId keyspace, model::SlotRange /*slots*/) {
    for (const Subscribers& subscribers : spaces_[heard_.at(keyspace).space]) {
        for (const auto& [name, clients] : subscribers) {
            for (const auto& [id, client] : clients) {
                if (client != nullptr) {
                    client->hang_up();
                }
            }
        }
    }
}

}  // namespace distkv::resp
