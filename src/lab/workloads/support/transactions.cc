#include "workloads/support/transactions.h"

#include "model/slot.h"

namespace distkv::workloads {

namespace {

constexpr std::uint64_t kReconnectsEvery = 40;  // Requests. So each node coordinates some.

constexpr std::string_view kRunsItsArguments =
    "local replies = {} "
    "for i, line in ipairs(ARGV) do "
    "  local words = {} "
    "  for word in string.gmatch(line, '%S+') do words[#words + 1] = word end "
    "  replies[i] = redis.call(unpack(words)) "
    "end "
    "return replies";

}  // namespace

std::string key_on(std::uint64_t side, std::string_view name) {
    for (std::uint64_t n = 0;; ++n) {
        std::string key = fmt::format("{}:{}", name, n);
        if (model::partition_of(model::slot_of(key), 2).value == side % 2) {
            return key;
        }
    }
}

std::vector<Words> in_multi(std::vector<Words> commands) {
    commands.insert(commands.begin(), Words{"MULTI"});
    commands.push_back({"EXEC"});
    return commands;
}

std::vector<Words> atomically(const std::vector<Words>& commands, base::Rng& rng) {
    if (rng.below(2) == 0) {
        return in_multi(commands);
    }
    const std::size_t choices[] = {0, 1, commands.size()};
    const std::size_t declared = choices[rng.below(std::size(choices))];
    Words script{"EVAL", std::string(kRunsItsArguments), std::to_string(declared)};
    for (std::size_t i = 0; i < declared; ++i) {
        script.push_back(commands[i].at(1));
    }
    for (const Words& words : commands) {
        std::string& line = script.emplace_back();
        for (const std::string& word : words) {
            line += word + " ";
        }
    }
    return {script};
}

std::int64_t integer_of(const wire::RespValue& value) {
    std::int64_t number = value.integer;
    std::from_chars(value.text.data(), value.text.data() + value.text.size(), number);
    return number;
}

Task<void> Transacting::rest(World& world, Duration longest) const {
    const Duration more = std::min(10 * longest, bed_.time_until(bed_.quiet_from()));
    return pause(world, is_healed() ? longest + more : longest);
}

Task<bool> Transacting::stay_connected(World& world, RespClient& client, std::string level) {
    if (client.is_connected() && world.rng().below(kReconnectsEvery) != 0) {
        co_return true;
    }
    std::vector<Words> greeting{Words{"CONSISTENCY", std::move(level)}};
    std::uint64_t server = world.rng().next() % bed_.layout.endpoints.size();
    // A removed node lets requests wait, and the last reads of a run have no time for that.
    server += bed_.is_quiet() && NodeId{server + 1} == bed_.layout.leaver ? 1 : 0;
    co_return co_await connect(client, server, std::move(greeting));
}

Task<Result<wire::RespValue>> Transacting::ask_last(RespClient& client,
                                                    std::vector<Words> requests) {
    const std::string name = requests.back().front();
    Replies replies = co_await ask(client, std::move(requests));
    expect_no_blame(name, replies.back());
    count(is_healed() ? "turns when healed" : "turns under faults", replies.back() ? 1 : 0);
    co_return std::move(replies.back());
}

Task<Result<wire::RespValue>> Transacting::begin_and_commit(RespClient& client,
                                                            std::string_view options,
                                                            std::vector<Words> commands) {
    std::vector<Words> begin{split(fmt::format("BEGIN {}", options))};
    static_cast<void>(CO_TRY(co_await ask_last(client, std::move(begin))));
    commands.push_back({"COMMIT"});
    const Replies replies = co_await ask(client, commands);
    wire::RespValue all;
    for (std::size_t i = 0; i < replies.size(); ++i) {
        expect_no_blame(commands[i].front(), replies[i]);
        if (replies.back() && !replies[i]) {
            violate("a transaction has committed after the error " + replies[i].error().detail);
        }
        all.items.push_back(replies[i].value_or(wire::RespValue()));
    }
    if (!replies.back()) {
        co_return replies.back();
    }
    all.items.pop_back();
    count("COMMITs checked");
    co_return all;
}

void Transacting::expect_no_blame(const std::string& command,
                                  const Result<wire::RespValue>& reply) {
    if (!reply && outcome_of(reply) == Outcome::kAnswered) {
        violate(command + " answered " + reply.error().detail);
    }
}

}  // namespace distkv::workloads
