// Writers send pipelines whose commands each create a key in some partition, or publish a message.
// No two commands in a row are the same, so all must keep their order. The checks are:
//
// - A reader that finds a key of a pipeline then also finds those before it that were acknowledged.
// - A subscriber hears the acknowledged messages of a connection in the order sent.
// - A script's list has each key that was acknowledged before it began, and none that was refused.

#include "workloads/support/application.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr Duration kPipelinePause = 4s;
constexpr std::uint64_t kCommandsOfPipelineMax = 14;  // The longest ones become transactions.
constexpr std::uint64_t kKindsOfCommand = 6;          // The last one is a script.

class Pipelines final : public Application {
public:
    using Application::Application;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("pipelines", write(world));
        if (has_listeners() && world.node().value % 2 == 0) {
            tasks.spawn("pipeline_subscriber", subscribe(world));
        }
    }

private:
    // A command. Its number names its key, and is its message.
    struct Sent {
        std::size_t connection = 0;
        bool has_key = false;
        Outcome outcome = Outcome::kUnknown;
        Duration answered{};
    };

    static std::string key_of(std::size_t number) { return fmt::format("piped:{}", number); }

    static Words command_of_kind(std::uint64_t kind, std::size_t number) {
        const std::string key = key_of(number);
        const std::string text = std::to_string(number);
        const Words all[kKindsOfCommand] = {
            {"PUBLISH", "piped", text},
            {"SET", key, "v"},
            {"HSET", key, "f", "v"},
            {"LPUSH", key, "v"},
            {"INCR", key},
            {"EVAL",
             "redis.call('sadd', KEYS[1], 1) return redis.call('publish', 'piped', ARGV[1])", "1",
             key, text}};
        return all[kind];
    }

    Task<void> write(World& world) {
        base::Rng& rng = world.rng();
        RespClient writer(world);
        RespClient reader(world);
        for (std::size_t connection = 0; !bed_.is_quiet(); co_await pause(world, kPipelinePause)) {
            if (!writer.is_connected()) {
                connection = ++connections_;
                co_await connect(writer, rng.next());
            } else if (!reader.is_connected()) {
                co_await connect(reader, rng.next(), {{"CONSISTENCY", "strong"}});
            } else if (rng.below(8) == 0) {
                co_await list(reader);
            } else {
                co_await send_and_read(world, writer, reader, connection);
            }
        }
    }

    Task<void> send_and_read(World& world, RespClient& writer, RespClient& reader,
                             std::size_t connection) {
        const std::size_t first = sent_.size();
        std::vector<Words> commands(2 + world.rng().below(kCommandsOfPipelineMax - 1));
        const std::uint64_t kinds = kKindsOfCommand - (world.rng().below(3) == 0 ? 0 : 1);
        std::uint64_t kind = world.rng().below(kinds);
        for (Words& command : commands) {
            kind = (kind + 1 + world.rng().below(kinds - 1)) % kinds;
            command = command_of_kind(kind, sent_.size());
            sent_.push_back({.connection = connection, .has_key = command[0] != "PUBLISH"});
        }
        const std::size_t awaited = first + 1 + world.rng().below(commands.size() - 1);
        std::vector<std::size_t> missing;
        world::Scope beside(world.scheduler());
        beside.spawn("reader", read_backwards(reader, first, awaited, missing));
        const Replies replies = co_await ask(writer, std::move(commands));
        for (std::size_t i = 0; i < replies.size(); ++i) {
            // An error that blames the command has written nothing either.
            const bool is_unknown = outcome_of(replies[i]) == Outcome::kUnknown;
            sent_[first + i].outcome = replies[i]   ? Outcome::kAnswered
                                       : is_unknown ? Outcome::kUnknown
                                                    : Outcome::kRefused;
            sent_[first + i].answered = bed_.now();
        }
        co_await beside.join();
        for (const std::size_t number : missing) {
            if (sent_[number].outcome == Outcome::kAnswered) {
                violate(fmt::format("{} was missing after {} of its pipeline was found",
                                    key_of(number), key_of(awaited)));
            }
        }
    }

    // Waits for a later key of a pipeline, and then looks at once for those before it.
    Task<void> read_backwards(RespClient& reader, std::size_t first, std::size_t awaited,
                              std::vector<std::size_t>& missing) {
        for (bool is_found = false; !is_found;) {
            const bool is_last_look = sent_[awaited].answered != Duration();
            const auto reply = (co_await ask(reader, {{"EXISTS", key_of(awaited)}})).front();
            is_found = reply && reply->integer == 1;
            if (!is_found && (!reply || is_last_look || !sent_[awaited].has_key)) {
                co_return;
            }
        }
        std::vector<Words> looks;
        for (std::size_t number = first; number < awaited; ++number) {
            looks.push_back({"EXISTS", key_of(number)});
        }
        const Replies replies = co_await ask(reader, std::move(looks));
        for (std::size_t i = 0; i < replies.size(); ++i) {
            if (replies[i] && replies[i]->integer == 0 && sent_[first + i].has_key) {
                missing.push_back(first + i);
            }
        }
        count("pipelines checked");
    }

    Task<void> list(RespClient& reader) {
        const Duration began = bed_.now();
        const auto reply =
            (co_await ask(reader, {{"EVAL_RO", "return redis.call('keys', 'piped:*')", "0"}}))
                .front();
        if (!reply) {
            co_return;
        }
        std::set<std::string> listed;
        for (const RespValue& key : reply->items) {
            listed.insert(key.text);
        }
        for (std::size_t number = 0; number < sent_.size(); ++number) {
            const Sent& one = sent_[number];
            if (listed.contains(key_of(number))
                    ? one.outcome == Outcome::kRefused
                    : one.has_key && one.outcome == Outcome::kAnswered && one.answered < began) {
                violate(fmt::format("the list of a script is wrong about {}", key_of(number)));
            }
        }
        count("lists of scripts checked");
    }

    Task<void> subscribe(World& world) {
        for (; !bed_.is_quiet(); co_await pause(world, kPipelinePause)) {
            RespClient client(world);
            if (!co_await connect(client, world.rng().next(),
                                  {{"HELLO", "3"}, {"SUBSCRIBE", "piped"}})) {
                continue;
            }
            client.on_push = [&heard = heard_.emplace_back()](const RespValue& push) {
                heard.push_back(std::stoull(push.items.back().text));
            };
            while (client.is_connected() && !is_settled()) {
                co_await client.listen(kPipelinePause);
            }
        }
    }

    // Below feature level 2, the messages of scripts keep their order only within a partition.
    void check_at_end(bool /*all_healed*/) override {
        for (const std::vector<std::size_t>& heard : heard_) {
            std::map<std::size_t, std::size_t> last_of_connection;
            for (const std::size_t number : heard) {
                const Sent& one = sent_.at(number);
                if (one.outcome != Outcome::kAnswered || (bed_.run.upgrades && one.has_key)) {
                    continue;
                }
                if (const std::size_t last =
                        std::exchange(last_of_connection[one.connection], number);
                    last > number) {
                    violate(fmt::format("message {} has overtaken message {} of its connection",
                                        last, number));
                }
                count("messages of pipelines checked");
            }
        }
    }

    std::deque<Sent> sent_;
    std::size_t connections_ = 0;
    std::deque<std::vector<std::size_t>> heard_;  // By subscription.
};

}  // namespace

std::unique_ptr<Workload> make_pipelines(Testbed& bed) {
    return std::make_unique<Pipelines>(bed);
}

}  // namespace distkv::workloads
