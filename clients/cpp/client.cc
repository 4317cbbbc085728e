// A node pushes an invalidation when a cached key changes. CLIENT FRESH says up to when it has pushed
// them all, and its reply comes behind those pushes. So the cache needs no thread of its own.
#include "distkv/client.h"

#include <strings.h>

#include <algorithm>
#include <ctime>
#include <functional>

#include "cache.h"
#include "connection.h"

namespace distkv::client {

using std::chrono::milliseconds;

namespace {

// This clock goes on while the machine sleeps. It is rounded down.
milliseconds now() {
    timespec time{};
    clock_gettime(CLOCK_BOOTTIME, &time);
    return milliseconds((time.tv_sec * 1000) + (time.tv_nsec / 1'000'000));
}

bool is_one_of(const std::string& word, std::initializer_list<const char*> names) {
    return std::any_of(names.begin(), names.end(),
                       [&](const char* name) { return strcasecmp(word.c_str(), name) == 0; });
}

Reply checked(Reply reply) {
    if (reply.kind != Reply::Kind::kError) {
        return reply;
    }
    const std::string code = reply.text.substr(0, reply.text.find(' '));
    throw Error(code == "UNKNOWN"                          ? Error::Kind::kUnknown
                : is_one_of(code, {"TRYAGAIN", "LAGGING"}) ? Error::Kind::kRetry
                                                           : Error::Kind::kRefused,
                reply.text);
}

std::optional<std::string> value_of(const Reply& reply) {
    return reply.kind == Reply::Kind::kNull ? std::nullopt : std::optional(reply.text);
}

void check_leaves_connection_alone(const std::vector<Command>& commands) {
    bool is_in_multi = false;
    for (const Command& command : commands) {
        if (command.empty() ||
            is_one_of(command[0], {"AUTH", "CLIENT", "CONSISTENCY", "HELLO", "MONITOR",
                                   "PSUBSCRIBE", "QUIT", "RESET", "SELECT", "SESSION", "SSUBSCRIBE",
                                   "SUBSCRIBE", "UNSUBSCRIBE", "PUNSUBSCRIBE", "SUNSUBSCRIBE"})) {
            throw Error(
                Error::Kind::kRefused,
                "a command is empty, or would change the connection; see Options and Level");
        }
        if (is_one_of(command[0], {"BEGIN"}) && &command != commands.data()) {
            throw Error(Error::Kind::kRefused, "BEGIN must be the first command of a pipeline()");
        }
        is_in_multi = is_in_multi ? !is_one_of(command[0], {"EXEC", "DISCARD"})
                                  : is_one_of(command[0], {"MULTI"});
    }
    if (is_in_multi) {
        throw Error(Error::Kind::kRefused, "MULTI and its EXEC must be in one pipeline()");
    }
}

}  // namespace

struct Client::State {
    State(std::vector<std::string> its_nodes, Options its_options)
        : nodes(std::move(its_nodes)),
          options(std::move(its_options)),
          cache(options.cache_bytes) {}

    void hang_up() {
        connection.reset();
        is_tracking = has_begun = false;
        cache.clear();
        fresh_as_of.reset();
        node = (node + 1) % nodes.size();
    }

    // SESSION also sets the level, which CONSISTENCY takes back.
    void greet() {
        std::vector<Command> greeting{{"HELLO", "3"}, {"SELECT", options.keyspace}};
        if (!options.password.empty()) {
            greeting[0].insert(greeting[0].end(), {"AUTH", options.user, options.password});
        }
        if (!token.empty()) {
            greeting.push_back({"SESSION", token});
            greeting.push_back({"CONSISTENCY", "default"});
        }
        connection.emplace(nodes[node], options).send(greeting);
        for (std::size_t i = 0; i < greeting.size(); ++i) {
            checked(next_reply());
        }
    }

    void connect() {
        for (std::size_t tried = 1; !connection; ++tried) {
            try {
                greet();
            } catch (const Error& error) {
                hang_up();
                if (error.kind() == Error::Kind::kRefused) {
                    throw;
                }
                if (tried == nodes.size()) {
                    throw Error(Error::Kind::kRetry, error.what());
                }
            }
        }
    }

    Reply next_reply() {
        for (;;) {
            Reply reply = connection->receive();
            if (reply.kind != Reply::Kind::kPush) {
                return reply;
            }
            if (reply.items.size() == 2 && reply.items[0].text == "invalidate") {
                if (reply.items[1].kind == Reply::Kind::kNull) {
                    cache.clear();
                }
                for (const Reply& key : reply.items[1].items) {
                    cache.erase(key.text);
                }
            }
        }
    }

    [[nodiscard]] bool is_open_after(const std::vector<Command>& commands,
                                     const std::vector<Reply>& replies) const {
        bool is_open = has_begun;
        for (std::size_t i = 0; i < replies.size(); ++i) {
            is_open = is_open ? !is_one_of(commands[i][0], {"COMMIT", "ROLLBACK"})
                              : is_one_of(commands[i][0], {"BEGIN"}) &&
                                    replies[i].kind != Reply::Kind::kError;
        }
        return is_open;
    }

    // Each round trip also brings the token, and the age of the cache. `on_replies` runs before the
    // pushes that follow the last reply, because they may invalidate it.
    std::vector<Reply> ask(std::vector<Command> commands,
                           const std::function<void(const std::vector<Reply>&)>& on_replies = {}) {
        connect();
        std::vector<Reply> replies(commands.size());
        const bool may_stay_open = is_open_after(commands, replies);
        if (!may_stay_open) {
            commands.push_back({"SESSION"});
        }
        if (is_tracking && !may_stay_open) {
            commands.push_back({"CLIENT", "FRESH"});
        }
        const milliseconds sent_at = now();
        ++counts.round_trips;
        try {
            connection->send(commands);
            std::generate(replies.begin(), replies.end(), [this] { return next_reply(); });
            if (on_replies) {
                on_replies(replies);
            }
            has_begun = is_open_after(commands, replies);
            if (may_stay_open) {
                return replies;
            }
            if (Reply session = next_reply(); session.text == "QUEUED") {
                throw Error(Error::Kind::kUnknown, "a MULTI has not ended; it is discarded");
            } else if (session.kind == Reply::Kind::kText) {
                token = std::move(session.text);
            }
            if (const Reply age = is_tracking ? next_reply() : Reply();
                age.kind == Reply::Kind::kInteger) {
                fresh_as_of = sent_at - milliseconds(age.integer);
            }
        } catch (...) {
            hang_up();
            throw;
        }
        return replies;
    }

    const Cache::Entry* find(const std::string& key, milliseconds staleness) {
        const milliseconds called = now();
        const auto is_fresh = [&] { return fresh_as_of && called - *fresh_as_of < staleness; };
        if (!is_fresh() && cache.find(key, called) != nullptr) {
            ask({});
        }
        return is_fresh() ? cache.find(key, called) : nullptr;
    }

    // An expiry is pushed only when the key is reaped, so an entry carries its own.
    std::optional<std::string> fetch(const std::string& key, const std::string& bound) {
        if (!is_tracking) {
            checked(ask({{"CLIENT", "TRACKING", "ON", "OPTIN"}})[0]);
            is_tracking = true;
        }
        const auto keep = [&, sent_at = now()](const std::vector<Reply>& replies) {
            if (replies[0].kind == Reply::Kind::kText && replies[1].items.size() == 2) {
                const milliseconds left(replies[1].items[1].integer);
                cache.put({key, value_of(replies[1].items[0]),
                           left.count() < 0
                               ? milliseconds::max()
                               : sent_at + std::min(left, milliseconds::max() - sent_at)});
            }
        };
        std::vector<Reply> replies = ask(
            {{"CLIENT", "CACHING", "YES"}, {"WITH", "bounded", bound, "GETWITHTTL", key}}, keep);
        return value_of(checked(std::move(replies[1])).items.at(0));
    }

    std::vector<std::string> nodes;
    std::size_t node = 0;
    Options options;
    std::optional<Connection> connection;
    bool is_tracking = false;
    bool has_begun = false;  // Until COMMIT, a node refuses SESSION and CLIENT.
    Cache cache;
    std::optional<milliseconds> fresh_as_of;  // No entry misses a write acknowledged before this.
    std::string token;
    Counts counts;
};

Client::Client(std::vector<std::string> nodes, Options options)
    : state_(std::make_unique<State>(std::move(nodes), std::move(options))) {
    if (state_->nodes.empty()) {
        throw Error(Error::Kind::kRefused, "a client needs at least one node");
    }
}
Client::Client(Client&&) noexcept = default;
Client& Client::operator=(Client&&) noexcept = default;
Client::~Client() = default;

std::optional<std::string> Client::get(const std::string& key, Level level) {
    return value_of(run({"GET", key}, level));
}

std::optional<std::string> Client::get_within(const std::string& key, milliseconds staleness) {
    if (state_->has_begun) {
        return get(key);
    }
    if (const Cache::Entry* const entry = state_->find(key, staleness)) {
        ++state_->counts.hits;
        return entry->value;
    }
    ++state_->counts.misses;
    const std::string bound = std::to_string(staleness.count());
    return state_->options.cache_bytes > 0
               ? state_->fetch(key, bound)
               : value_of(run({"WITH", "bounded", bound, "ONPARTITION", "cp", "GET", key}));
}

void Client::set(const std::string& key, const std::string& value) {
    run({"SET", key, value});
}

Reply Client::run(Command command, Level level) {
    constexpr const char* kNames[] = {"",        "strong", "quorum",   "causal",
                                      "session", "prefix", "eventual", "none"};
    if (level != Level::kDefault) {
        command.insert(command.begin(), {"WITH", kNames[static_cast<int>(level)]});
    }
    return checked(std::move(pipeline({std::move(command)})[0]));
}

std::vector<Reply> Client::pipeline(std::vector<Command> commands) {
    check_leaves_connection_alone(commands);
    return state_->ask(std::move(commands));
}

const std::string& Client::session_token() const {
    return state_->token;
}

void Client::join_session(const std::string& token) {
    if (!token.empty()) {
        checked(state_->ask({{"SESSION", token}, {"CONSISTENCY", "default"}})[0]);
    }
}

const Counts& Client::counts() const {
    return state_->counts;
}

}  // namespace distkv::client
