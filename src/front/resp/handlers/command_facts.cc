// COMMAND: what clients are told about the commands.

#include "resp/command_table.h"
#include "resp/handlers/handlers.h"

namespace distkv::resp {

using wire::RespWriter;

std::vector<ByteView> flag_names(const Command& command) {
    constexpr std::pair<unsigned, ByteView> kNames[] = {
        {flag::kWrite, "write"},       {flag::kReadonly, "readonly"}, {flag::kDenyOom, "denyoom"},
        {flag::kAdmin, "admin"},       {flag::kNoMulti, "no_multi"},  {flag::kFast, "fast"},
        {flag::kBlocking, "blocking"}, {flag::kNoScript, "noscript"},
    };
    std::vector<ByteView> names;
    for (const auto& [bit, name] : kNames) {
        if ((command.flags & bit) != 0) {
            names.push_back(name);
        }
    }
    if (command.keys.find != nullptr) {
        names.emplace_back("movablekeys");
    }
    return names;
}

std::vector<std::string> category_names(const Command& command) {
    const access::Categories its = commands::categories_of(commands::facts_of(command));
    std::vector<std::string> names;
    for (const ByteView name : access::kCategoryNames) {
        if ((its & access::category(name)) != 0) {
            names.push_back("@" + std::string(name));
        }
    }
    return names;
}

namespace answer {
namespace {

bool is_listed(const Command& command) {
    return !is_subcommand(command);
}

// Writes ten parts, as Redis 7 does.
void write_facts(const Command& command, RespWriter& out) {
    out.array(10);
    say_values(out, command.name, command.arity);
    const auto flags = flag_names(command);
    out.set(flags.size());
    for (const ByteView each : flags) {
        out.simple(each);
    }
    say_values(out, command.keys.first, command.keys.last);
    out.integer(command.keys.first == 0 ? 0 : command.keys.step);
    const auto categories = category_names(command);
    out.set(categories.size());
    for (const std::string& each : categories) {
        out.simple(each);
    }
    out.array(0);  // Tips.
    out.array(0);  // Key specifications: the three numbers above say it all.
    const auto parts = command_table().subcommands_of(command);
    out.array(parts.size());
    for (const Command& part : parts) {
        write_facts(part, out);
    }
}

void write_docs(const Command& command, RespWriter& out) {
    const auto parts = command_table().subcommands_of(command);
    out.bulk(command.name);
    out.map(parts.empty() ? 3 : 4);
    say_values(out, "summary", command.summary, "since", command.since, "group", command.group);
    if (!parts.empty()) {
        out.bulk("subcommands");
        out.map(parts.size());
        for (const Command& part : parts) {
            write_docs(part, out);
        }
    }
}

// The limit on a reply's size applies only once the reply is complete, and each name may add
// kilobytes to it. So the number of names is bounded in advance.
Result<void> check_few_names(const Turn& turn) {
    constexpr std::size_t kNamesMax = 2048;
    if (turn.words.size() - 2 > kNamesMax) {
        return refuse("ERR too many commands; name at most " + std::to_string(kNamesMax));
    }
    return {};
}

}  // namespace

void command(Turn& turn) {
    turn.out.array(std::ranges::count_if(all_commands(), is_listed));
    for (const Command& each : all_commands() | std::views::filter(is_listed)) {
        write_facts(each, turn.out);
    }
}

// HELP, for any command that has subcommands.
void help(Turn& turn) {
    const auto subcommands = command_table().subcommands_of(*command_table().find(turn.words[0]));
    turn.out.array(2 * subcommands.size());
    for (const Command& each : subcommands) {
        std::string name = upper_case(each.name);
        std::ranges::replace(name, '|', ' ');
        turn.out.simple(name);
        turn.out.simple("    " + std::string(each.summary));
    }
}

void command_count(Turn& turn) {
    turn.out.integer(std::ranges::count_if(all_commands(), is_listed));
}

Result<void> command_info(Turn& turn) {
    TRY(check_few_names(turn));
    const auto names = turn.words.subspan(2);
    if (names.empty()) {
        command(turn);
        return {};
    }
    turn.out.array(names.size());
    for (const ByteView name : names) {
        if (const Command* found = command_table().find(name)) {
            write_facts(*found, turn.out);
        } else {
            turn.out.null();
        }
    }
    return {};
}

Result<void> command_docs(Turn& turn) {
    TRY(check_few_names(turn));
    std::vector<const Command*> wanted;
    if (turn.words.size() == 2) {
        for (const Command& each : all_commands() | std::views::filter(is_listed)) {
            wanted.push_back(&each);
        }
    }
    for (const ByteView name : turn.words.subspan(2)) {
        if (const Command* found = command_table().find(name)) {
            wanted.push_back(found);
        }
    }
    turn.out.map(wanted.size());
    for (const Command* each : wanted) {
        write_docs(*each, turn.out);
    }
    return {};
}

void command_list(Turn& turn) {
    const auto options = turn.words.subspan(2);
    const bool by_pattern =
        options.size() == 3 && says(options[0], "FILTERBY") && says(options[1], "PATTERN");
    const bool by_category =
        options.size() == 3 && says(options[0], "FILTERBY") && says(options[1], "ACLCAT");
    if (!options.empty() && !by_pattern && !by_category) {
        turn.out.error(kSyntaxError);
        return;
    }
    const std::string filter =
        options.empty() ? "" : (by_category ? "@" : "") + lower_case(options[2]);
    const base::Glob pattern(filter);
    const auto fits = [&](const Command& each) {
        if (by_pattern) {
            return pattern.matches(each.name);
        }
        if (by_category) {
            return std::ranges::count(category_names(each), filter) > 0;
        }
        return is_listed(each);
    };
    turn.out.array(std::ranges::count_if(all_commands(), fits));
    for (const Command& each : all_commands() | std::views::filter(fits)) {
        turn.out.bulk(each.name);
    }
}

Result<void> command_getkeys(Turn& turn) {
    const auto words = turn.words.subspan(2);
    const Command* const asked = command_table().row_for(words);
    if (asked == nullptr || !asked->takes(words.size())) {
        return refuse(command_table().find(words[0]) == nullptr
                          ? "ERR Invalid command specified"
                          : "ERR Invalid number of arguments specified for command");
    }
    const auto keys = asked->keys.in(words);
    if (keys.empty()) {
        return refuse("ERR The command has no key arguments");
    }
    say_value(turn.out, keys);
    return {};
}

}  // namespace answer
}  // namespace distkv::resp
