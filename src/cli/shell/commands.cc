#include "cli/shell/commands.h"

#include "cli/arguments.h"
#include "commands/words.h"
#include "resp/command_table.h"
#include "service/consistency.h"
#include "wire/resp/resp_request.h"

namespace distkv::cli {

using commands::lower_case;
using commands::upper_case;

namespace {

std::vector<ByteView> views_of(const CommandWords& words) {
    return {words.begin(), words.end()};
}

const resp::Command* row_of(const CommandWords& words) {
    return resp::command_table().row_for(views_of(words));
}

bool has_flag(const resp::Command* row, unsigned flag) {
    return row != nullptr && (row->flags & flag) != 0;
}

// Returns where the command begins that stands behind WITH and its levels; 0 without a valid WITH.
std::size_t behind_levels(const CommandWords& words) {
    if (words.size() < 2 || lower_case(words[0]) != "with") {
        return 0;
    }
    const std::vector<ByteView> views = views_of(words);
    wire::RespArguments rest = std::span(views).subspan(1);
    return service::take_consistency(rest) ? words.size() - rest.size() : 0;
}

std::string usage_of(const resp::Command& row) {
    std::string usage = upper_case(row.name);
    std::ranges::replace(usage, '|', ' ');
    const std::string_view arguments = arguments_of(row.name);
    return arguments.empty() ? usage : usage + " " + std::string(arguments);
}

std::string list_of_commands() {
    constexpr std::size_t kListColumns = 78;
    std::map<ByteView, std::vector<std::string>> groups;
    for (const resp::Command& row : resp::all_commands()) {
        if (!resp::is_subcommand(row)) {
            groups[row.group].emplace_back(row.name);
        }
    }
    std::string text;
    for (const auto& [group, names] : groups) {
        std::string line = fmt::format("{:13}", group);
        for (const std::string& name : names) {
            if (line.size() + name.size() > kListColumns) {
                text += std::exchange(line, std::string(13, ' ')) + "\n";
            }
            line += " " + name;
        }
        text += line + "\n";
    }
    return text;
}

}  // namespace

Result<CommandWords> words_of_line(std::string line) {
    using enum wire::InlineWords::Found;
    CommandWords words;
    wire::InlineWords splitter(line);
    for (ByteView word;;) {
        switch (splitter.next(word)) {
            case kWord:
                words.emplace_back(word);
                break;
            case kEnd:
                return words;
            case kUnbalancedQuotes:
                return fail(Errc::kInvalid,
                            "a quote is not closed, or no blank follows it; write \"a b\"");
        }
    }
}

// EXEC ends a transaction also behind IDEMPOTENT and FENCE.
std::string_view command_name(const CommandWords& words) {
    const resp::Command* const row = row_of(words);
    std::size_t at = 0;
    while (at < words.size() &&
           (commands::says(words[at], "IDEMPOTENT") || commands::says(words[at], "FENCE"))) {
        at += commands::says(words[at], "FENCE") ? 3 : 2;
    }
    if (at + 1 == words.size() && commands::says(words[at], "EXEC")) {
        return "exec";
    }
    return row == nullptr ? "" : row->name;
}

bool is_read_only(const CommandWords& words) {
    return has_flag(row_of(words), resp::flag::kReadonly);
}

bool is_blocking(const CommandWords& words) {
    return has_flag(row_of(words), resp::flag::kBlocking);
}

// WITH accepts only planned commands, and under it a blocking command would not wait for an
// element. So other commands are sent as they were typed.
std::optional<CommandWords> with_certificate(const CommandWords& words) {
    const auto begins = static_cast<std::ptrdiff_t>(behind_levels(words));
    const resp::Command* const row = row_of({words.begin() + begins, words.end()});
    if (row == nullptr || !is_planned(*row) || has_flag(row, resp::flag::kBlocking) ||
        measured(*row) == service::Measured::kNot) {
        return std::nullopt;
    }
    CommandWords longer = words;
    longer.insert(longer.begin() + begins, "CERTIFICATE");
    if (begins == 0) {
        longer.insert(longer.begin(), "WITH");
    }
    return longer;
}

bool may_be_saved(const std::string& line) {
    const CommandWords words = words_of_line(line).value_or(CommandWords());
    const std::string_view name = command_name(words);
    const auto is_secret = [name](const std::string& word) {
        const std::string small = lower_case(word);
        return small == "auth" || small == "setuser" || without_password(word) != word ||
               (name == "config|set" && (small.contains("pass") || small.contains("auth")));
    };
    const bool takes_secrets = name == "session" || name == "hello";
    return !name.empty() && std::ranges::none_of(words, is_secret) &&
           !(takes_secrets && words.size() > (name == "hello" ? 2 : 1));
}

std::vector<std::string> completions_of(const std::string& line) {
    const std::size_t last = line.rfind(' ') + 1;
    const std::string begun = line.substr(last);
    auto before = words_of_line(line.substr(0, last));
    if (!before) {
        return {};
    }
    before->erase(before->begin(),
                  before->begin() + static_cast<std::ptrdiff_t>(behind_levels(*before)));
    if (!before->empty() &&
        (lower_case(before->front()) == "help" || lower_case(before->front()) == "explain")) {
        before->erase(before->begin());
    }
    std::vector<std::string> found;
    const auto offer = [&](std::string_view word) {
        if (word.starts_with(lower_case(begun))) {
            found.push_back(begun == lower_case(begun) ? std::string(word) : upper_case(word));
        }
    };
    const std::string first = before->size() == 1 ? lower_case(before->front()) : "";
    if (first == "with" || first == "consistency") {
        std::ranges::for_each(model::kLevels, offer, &model::NamedLevel::name);
    }
    for (const resp::Command& row : resp::all_commands()) {
        if (before->empty() && !resp::is_subcommand(row)) {
            offer(row.name);
        } else if (row.name.starts_with(first + "|")) {
            offer(row.name.substr(first.size() + 1));
        }
    }
    return found;
}

std::string hint_for(const std::string& line) {
    CommandWords words = words_of_line(line).value_or(CommandWords());
    if (const std::size_t begins = behind_levels(words); begins < words.size()) {
        words.erase(words.begin(), words.begin() + static_cast<std::ptrdiff_t>(begins));
    }
    const resp::Command* const row = row_of(words);
    return row == nullptr ? "" : fmt::format("{}: {}", usage_of(*row), row->summary);
}

std::string shell_help(const CommandWords& topic) {
    const resp::Command* const row = row_of(topic);
    if (row == nullptr) {
        return list_of_commands() +
               "\n`help COMMAND` explains one. Tab completes. Control-C interrupts a command, and "
               "`quit` or\nControl-D ends the shell.\n";
    }
    std::string text = fmt::format("{}\n    {}\n", usage_of(*row), row->summary);
    for (const resp::Command& part : resp::command_table().subcommands_of(*row)) {
        text += fmt::format("{}\n    {}\n", usage_of(part), part.summary);
    }
    return text;
}

}  // namespace distkv::cli
