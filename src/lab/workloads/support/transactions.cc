#include "workloads/support/transactions.h"

#include <algorithm>
#include <charconv>

#include "model/slot.h"

namespace distkv::workloads {

using world::Task;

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

std::int64_t number_in(const wire::RespValue& value) {
    std::int64_t number = value.integer;
    std::from_chars(value.text.data(), value.text.data() + value.text.size(), number);
    return number;
}

Task<bool> Transacting::stay_connected(world::World& world, RespClient& client, std::string level) {
    if (client.is_connected() && world.rng().below(kReconnectsEvery) != 0) {
        co_return true;
    }
    std::vector<Words> greeting{Words{"CONSISTENCY", std::move(level)}};
    co_return co_await connect(client, world.rng().next(), std::move(greeting));
}

Task<base::Result<wire::RespValue>> Transacting::ask_last(RespClient& client,
                                                          std::vector<Words> requests) {
    const std::string name = requests.back().front();
    Replies replies = co_await ask(client, std::move(requests));
    if (!replies.back() && outcome_of(replies.back()) == Outcome::kAnswered) {
        violate(name + " answered " + replies.back().error().detail);
    }
    co_return std::move(replies.back());
}

}  // namespace distkv::workloads
