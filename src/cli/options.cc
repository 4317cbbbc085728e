#include "cli/options.h"

#include <CLI/CLI.hpp>

namespace distkv::cli {

Verb Verb::add(const std::string& name, std::string_view one_line, std::string_view text,
               std::string_view examples) {
    CLI::App& verb = *app_.add_subcommand(name, std::string(one_line));
    verb.footer(std::string(text) + "\n\n" + std::string(examples));
    return {verb, actions_};
}

Verb& Verb::help(std::string_view text, std::initializer_list<std::string_view> examples) {
    std::string footer = std::string(text) + "\n\nTry:";
    for (const std::string_view example : examples) {
        footer += fmt::format("\n  distkv {} {}{}{}", app_.get_parent()->get_name(),
                              app_.get_name(), example.empty() ? "" : " ", example);
    }
    app_.footer(footer);
    return *this;
}

Exit Verb::print_help(const Output& output) const {
    output.out << app_.help();
    return Exit::kFine;
}

Verb& Verb::check(Check check) {
    actions_.checks[&app_] = std::move(check);
    return *this;
}

Verb& Verb::runs(Action action) {
    actions_.actions[&app_] = std::move(action);
    return *this;
}

Verb& Verb::option(const OptionName& name, std::string& into, const std::string& help) {
    last_ = app_.add_option(name.name, into, help)->type_name(name.type);
    return *this;
}

Verb& Verb::option(const OptionName& name, std::optional<std::string>& into,
                   const std::string& help) {
    return parsed(name, into, help, [](auto& text) { return Result<std::string>(text); });
}

Verb& Verb::option(const OptionName& name, std::vector<std::string>& into,
                   const std::string& help) {
    last_ = app_.add_option(name.name, into, help)->type_name(name.type);
    return *this;
}

// The check also stores the value, so that it is parsed only once. So an option gets at most one
// error: ours, which CLI11 passes on.
Verb& Verb::taken(const OptionName& name, const std::string& help,
                  std::function<Result<void>(const std::string&)> take) {
    last_ = app_.add_option_function<std::string>(name.name, [](const std::string&) {}, help);
    last_->type_name(name.type)->check([take = std::move(take)](const std::string& text) {
        const Result<void> taken = take(text);
        return taken ? std::string() : taken.error().detail;
    });
    return *this;
}

Verb& Verb::flag(const std::string& name, bool& into, const std::string& help) {
    app_.add_flag(name, into, help)->disable_flag_override();
    return *this;
}

Verb& Verb::json(const std::string& help) {
    return flag("--json", keep<bool>(), help);
}

Verb& Verb::required() {
    last_->required();
    return *this;
}

Verb& Verb::one_at_a_time() {
    last_->allow_extra_args(false);
    return *this;
}

Verb& Verb::under(const std::string& heading) {
    last_->group(heading);
    return *this;
}

Verb& Verb::calls_no_node() {
    for (CLI::Option* const each : app_.get_options()) {
        if (each->get_group() == "Login" || each->check_lname("at")) {
            app_.remove_option(each);
        }
    }
    return *this;
}

const CLI::App* find_verb(const CLI::App& parent, const std::string& name) {
    const auto named =
        parent.get_subcommands([&name](const CLI::App* each) { return each->get_name() == name; });
    return named.empty() ? nullptr : named.front();
}

}  // namespace distkv::cli
