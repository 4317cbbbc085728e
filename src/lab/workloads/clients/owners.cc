// Clients that each own the keys of one hash tag. They use all types, scripts and transactions.
// Only the owner writes these keys, so each reply must equal the model's (type_model.h). An owner
// is connected to two nodes, in any regions, and carries its session from one to the other.
//
// A write with an unknown outcome may still happen at any later time. So the owner abandons those
// keys and takes another tag. In the end it reads all its tags in several regions. Each read must
// show the state before or after that write. Once one has shown the later state, all must.

#include "workloads/support/transactions.h"
#include "workloads/support/type_commands.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr Duration kOwnerPause = 1100ms;
constexpr std::uint64_t kMovesEvery = 30;  // Steps.
constexpr std::uint64_t kInspections = 3;
constexpr std::size_t kShownBytes = 200;

RespValue value_of(const Result<RespValue>& reply) {
    RespValue error;
    error.kind = RespValue::Kind::kError;
    error.text = reply ? "" : reply.error().detail;
    return reply.value_or(error);
}

// Both return the replies to the commands, one after the other.
std::string expected_of(const std::vector<Words>& commands, TypeModel& model) {
    std::string text;
    for (const Words& words : commands) {
        text += to_string(model.run(words)) + ";";
    }
    return text;
}

std::string answer_of(const std::vector<Words>& commands, const RespValue& reply) {
    if (commands.size() == 1) {
        return to_string(comparable(commands[0], reply)) + ";";
    }
    if (reply.items.size() != commands.size()) {
        return to_string(reply);
    }
    std::string text;
    for (std::size_t i = 0; i < commands.size(); ++i) {
        text += to_string(comparable(commands[i], reply.items[i])) + ";";
    }
    return text;
}

std::string complaint(const Words& words, const std::string& answer, const std::string& expected) {
    std::string command;
    for (const std::string& word : words) {
        command += word.substr(0, word.find('_')) + " ";
    }
    const auto same =
        static_cast<std::size_t>(std::ranges::mismatch(answer, expected).in1 - answer.begin());
    const std::size_t from = same - std::min(same, kShownBytes / 2);
    return command.substr(0, kShownBytes) + "answered " + answer.substr(from, kShownBytes) +
           "; the model says " + expected.substr(from, kShownBytes);
}

class Owners final : public Application {
public:
    using Application::Application;

    void start_on_client(world::Scope& tasks, World& world) override {
        tasks.spawn("owner", own(world));
    }

private:
    struct Property {
        std::string tag;
        std::deque<TypeModel> possible;  // Oldest first; several while an outcome is unknown.
        Words tokens;                    // Together they cover all that the owner has seen.
    };

    Task<void> own(World& world) {
        base::Rng& rng = world.rng();
        std::deque<Property>& mine = properties_[world.node()];
        std::array clients{RespClient(world), RespClient(world)};
        for (; !bed_.is_quiet(); co_await pause(world, kOwnerPause)) {
            if (mine.empty() || mine.back().possible.size() > 1) {
                const std::string tag = fmt::format("{}.{}", world.node(), mine.size());
                mine.push_back({.tag = "{owner" + tag + "}", .possible = {{}}, .tokens = {}});
            }
            Property& property = mine.back();
            const std::size_t which = rng.below(clients.size());
            RespClient& client = clients.at(which);
            if (!client.is_connected() || rng.below(kMovesEvery) == 0) {
                co_await connect(client, rng.next(), {{"CONSISTENCY", "session"}});
            } else if (rng.below(3) == 0) {
                co_await read(client, property,
                              {draw_read(property.possible[0], property.tag, rng)});
            } else if (clients.at(1 - which).is_connected() && rng.below(4) == 0) {
                co_await write(world, clients, property);
            } else {
                co_await write(world, {&client, 1}, property);
            }
        }
        co_await until_settled(world);
        world::Scope inspections(world.scheduler());
        for (Property& property : mine) {
            inspections.spawn("inspect", inspect(world, property));
        }
        co_await inspections.join();
    }

    // All clients send the same write at once, so their order does not matter. The leader then
    // evaluates one write while the other is not yet durable.
    Task<void> write(World& world, std::span<RespClient> clients, Property& property) {
        std::deque<TypeModel>& possible = property.possible;
        const std::vector<Words> commands = draw_write(possible[0], property.tag, world.rng());
        std::vector<std::string> expected;
        std::vector<std::string> answers;
        std::size_t refused = 0;
        world::Scope sending(world.scheduler());
        for (RespClient& client : clients) {
            expected.push_back(expected_of(commands, possible.emplace_back(possible.back())));
            sending.spawn("send", send(client, commands, property, answers, refused));
        }
        co_await sending.join();
        possible.resize(possible.size() - refused);
        expected.resize(expected.size() - refused);
        for (const std::string& answer : answers) {
            possible.pop_front();
            if (const auto found = std::ranges::find(expected, answer); found != expected.end()) {
                expected.erase(found);
            } else {
                violate(complaint(commands[0], answer, expected[0]));
            }
            count(commands.size() > 1        ? "MULTIs modelled"
                  : commands[0][0] == "EVAL" ? "scripts modelled"
                                             : "writes modelled");
        }
    }

    // Without its token a write counts as unknown, because a later read need not show it.
    Task<void> send(RespClient& client, std::vector<Words> commands, Property& property,
                    std::vector<std::string>& answers, std::size_t& refused) {
        std::vector<Words> requests = commands.size() > 1 ? in_multi(commands) : commands;
        requests.push_back({"SESSION"});
        const Replies replies = co_await ask(client, std::move(requests));
        const auto& reply = replies[replies.size() - 2];
        if (outcome_of(reply) == Outcome::kRefused) {
            ++refused;
        } else if (outcome_of(reply) == Outcome::kAnswered && replies.back()) {
            property.tokens.push_back(replies.back()->text);
            answers.push_back(answer_of(commands, value_of(reply)));
        }
    }

    // Returns whether all reads were checked.
    Task<bool> read(RespClient& client, Property& property, std::vector<Words> reads) {
        std::vector<Words> requests;
        for (const std::string& token : property.tokens) {
            requests.push_back({"SESSION", token});
        }
        const std::size_t first = requests.size();
        requests.insert(requests.end(), reads.begin(), reads.end());
        requests.push_back({"SESSION"});
        const Replies replies = co_await ask(client, requests);
        for (std::size_t i = 0; i < requests.size(); ++i) {
            if (requests[i][0] != "SESSION" || replies[i]) {
                continue;
            }
            const std::string& why = replies[i].error().detail;
            if (outcome_of(replies[i]) == Outcome::kAnswered &&
                !why.contains("lies in the future")) {
                violate("SESSION answered " + why);
            }
            co_return false;
        }
        property.tokens = {replies.back()->text};
        std::size_t checked = 0;
        for (std::size_t i = 0; i < reads.size(); ++i) {
            if (outcome_of(replies[first + i]) != Outcome::kAnswered) {
                continue;
            }
            ++checked;
            const std::string answer = answer_of({reads[i]}, value_of(replies[first + i]));
            const auto shown = std::ranges::find_if(property.possible, [&](TypeModel& model) {
                return expected_of({reads[i]}, model) == answer;
            });
            if (shown == property.possible.end()) {
                violate(complaint(reads[i], answer, expected_of({reads[i]}, property.possible[0])));
            } else {
                property.possible.erase(property.possible.begin(), shown);
            }
        }
        count("reads modelled", checked);
        co_return checked == reads.size();
    }

    Task<void> inspect(World& world, Property& property) {
        std::set<Words> reads;
        for (const TypeModel& model : property.possible) {
            std::ranges::move(whole_reads(model, property.tag), std::inserter(reads, reads.end()));
        }
        const std::uint64_t first = world.rng().below(1000);
        for (std::uint64_t server = first; server < first + kInspections; ++server) {
            RespClient client(world);
            if (co_await connect(client, server, {{"CONSISTENCY", "session"}}) &&
                co_await read(client, property, {reads.begin(), reads.end()})) {
                count("final states read");
            }
        }
    }

    std::map<NodeId, std::deque<Property>> properties_;
};

}  // namespace

std::unique_ptr<Workload> make_owners(Testbed& bed) {
    return std::make_unique<Owners>(bed);
}

}  // namespace distkv::workloads
