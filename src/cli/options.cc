#include "cli/options.h"

#include <utility>

#include <CLI/CLI.hpp>

namespace distkv::cli {

CLI::App& add_verb(CLI::App& parent, const std::string& name, std::string_view one_line,
                   std::string_view text, std::string_view examples) {
    CLI::App& verb = *parent.add_subcommand(name, std::string(one_line));
    verb.footer(std::string(text) + "\n\n" + std::string(examples));
    return verb;
}

// The check also stores the value, so that it is parsed only once. So an option gets at most one
// error: ours, which CLI11 passes on.
CLI::Option* add_option(CLI::App& app, const OptionName& name,
                        std::function<base::Result<void>(const std::string&)> take) {
    CLI::Option* const option =
        app.add_option_function<std::string>(name.name, [](const std::string&) {});
    option->type_name(name.type);
    option->check([take = std::move(take)](const std::string& text) {
        const base::Result<void> taken = take(text);
        return taken ? std::string() : taken.error().detail;
    });
    return option;
}

void add_flag(CLI::App& app, const std::string& name, bool& into, const std::string& what) {
    app.add_flag(name, into, what)->disable_flag_override();
}

}  // namespace distkv::cli
