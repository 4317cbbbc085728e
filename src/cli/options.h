// Declares the verbs of the command line, and their options. The parser is slow to compile, so this
// header only names it.
#pragma once

#include <any>

#include "cli/arguments.h"
#include "cli/output.h"

namespace CLI {  // NOLINT(readability-identifier-naming): theirs.
class App;
class Option;
}  // namespace CLI

namespace distkv::cli {

// What is done when a verb is the last one on the line: first its check, then its action. An error
// of either is a mistake in the command line, or in a file that it names.
using Check = std::function<Result<void>()>;
using Action = std::function<Result<Exit>(const Output&)>;

struct Actions {
    std::map<const CLI::App*, Check> checks;
    std::map<const CLI::App*, Action> actions;
    std::deque<std::any> options;  // The parser fills them, and the actions read them.
};

struct OptionName {
    std::string name;  // Without "--" it is a positional argument.
    std::string type;  // The value's name in the help: "N".
};

// Refers to a verb, or to the program, which is the verb above all others.
class Verb {
public:
    Verb(CLI::App& app, Actions& actions) : app_(app), actions_(actions) {}

    // Adds a verb below this one. The texts are shown below the options in its help.
    Verb add(const std::string& name, std::string_view one_line, std::string_view text,
             std::string_view examples);

    // Replaces these texts. Each line of `examples` follows "distkv FAMILY VERB".
    Verb& help(std::string_view text, std::initializer_list<std::string_view> examples);

    // For the program, this prints the help of the last verb on the line.
    [[nodiscard]] Exit print_help(const Output& output) const;

    // Returns a place for options, which lasts as long as the command line.
    template <class Options>
    Options& keep(Options defaults = {}) {
        return actions_.options.emplace_back().emplace<Options>(std::move(defaults));
    }

    Verb& check(Check check);
    Verb& runs(Action action);
    Verb& runs(auto run, const auto& options) {
        return runs([run, &options](const Output& output) { return run(options, output); });
    }

    Verb& option(const OptionName& name, std::string& into, const std::string& help);
    Verb& option(const OptionName& name, std::optional<std::string>& into, const std::string& help);
    Verb& option(const OptionName& name, std::vector<std::string>& into, const std::string& help);
    template <class T>
        requires std::is_assignable_v<T&, std::uint64_t>
    Verb& option(const OptionName& name, T& into, const std::string& help, WholeRange range = {}) {
        return parsed(name, into, help, [range](auto& text) { return parse_whole(text, range); });
    }
    template <class T>
        requires std::is_assignable_v<T&, Duration>
    Verb& option(const OptionName& name, T& into, const std::string& help, SpanRange range) {
        return parsed(name, into, help, [range](auto& text) { return parse_span(text, range); });
    }
    Verb& parsed(const OptionName& name, auto& into, const std::string& help, auto parse) {
        return taken(name, help, [&into, parse](const std::string& text) -> Result<void> {
            into = TRY(parse(text));
            return {};
        });
    }
    // `take` stores the option's value, or says what is expected.
    Verb& taken(const OptionName& name, const std::string& help,
                std::function<Result<void>(const std::string&)> take);

    // A flag takes no value, so `--json=3` is refused.
    Verb& flag(const std::string& name, bool& into, const std::string& help);
    // Verbs read this flag from Output::json.
    Verb& json(const std::string& help = "Print one line of JSON");

    // Adds an option that must be given.
    Verb& required(const OptionName& name, auto& into, const std::string& help) {
        return option(name, into, help).required();
    }

    // These change the option that was added last.
    Verb& required();
    Verb& one_at_a_time();  // Each value of a list follows the option's name.
    Verb& under(const std::string& heading);

    // Removes --at and the login.
    Verb& calls_no_node();

private:
    CLI::App& app_;
    Actions& actions_;
    CLI::Option* last_ = nullptr;
};

// Returns null if `parent` has no such verb.
const CLI::App* find_verb(const CLI::App& parent, const std::string& name);

}  // namespace distkv::cli
