// Options of the kinds that most verbs have. For .cc files that include the parser of the command
// line: it is slow to compile, so headers only name it.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cli/arguments.h"
#include "cli/output.h"

namespace CLI {  // NOLINT(readability-identifier-naming): theirs.
class App;
class Option;
}  // namespace CLI

namespace distkv::cli {

// Maps each verb to what is done when it is the last one on the line.
using Actions = std::map<const CLI::App*, std::function<Exit(const Output&)>>;

// The texts are shown below the options in the verb's help.
CLI::App& add_verb(CLI::App& parent, const std::string& name, std::string_view one_line,
                   std::string_view text, std::string_view examples);

// `take` stores the option's value, or says what is expected.
struct OptionName {
    std::string name;
    std::string type;  // The value's name in the help: "N".
};
CLI::Option* add_option(CLI::App& app, const OptionName& name,
                        std::function<base::Result<void>(const std::string&)> take);

template <class T, class Parse>
CLI::Option* add_parsed(CLI::App& app, const OptionName& name, T& into, Parse parse) {
    return add_option(app, name, [&into, parse](const std::string& text) -> base::Result<void> {
        into = TRY(parse(text));
        return {};
    });
}

template <class T>
CLI::Option* add_whole(CLI::App& app, const std::string& name, T& into, WholeRange range) {
    return add_parsed(app, {.name = name, .type = "N"}, into,
                      [range](const std::string& text) { return parse_whole(text, range); });
}

template <class T>
CLI::Option* add_span(CLI::App& app, const std::string& name, T& into, SpanRange range) {
    return add_parsed(app, {.name = name, .type = "TIME"}, into,
                      [range](const std::string& text) { return parse_span(text, range); });
}

// `--json=3` is a mistake.
void add_flag(CLI::App& app, const std::string& name, bool& into, const std::string& what);

}  // namespace distkv::cli
