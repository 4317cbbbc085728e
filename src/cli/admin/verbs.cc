#include "cli/admin/verbs.h"

#include <ostream>
#include <utility>

#include <CLI/CLI.hpp>

#include "base/format.h"
#include "cli/text/number_text.h"
#include "cli/text/table.h"

namespace distkv::cli {

Verb& Verb::option(const OptionName& name, std::string& into, const char* help) {
    last_ = app_.add_option(name.name, into, help)->type_name(name.type);
    return *this;
}

Verb& Verb::option(const OptionName& name, std::optional<std::string>& into, const char* help) {
    last_ = add_parsed(app_, name, into, [](const std::string& text) {
                return base::Result<std::string>(text);
            })->description(help);
    return *this;
}

Verb& Verb::option(const OptionName& name, std::vector<std::string>& into, const char* help) {
    last_ = app_.add_option(name.name, into, help)->type_name(name.type);
    return *this;
}

Verb& Verb::option(const OptionName& name, std::uint64_t& into, const char* help,
                   WholeRange range) {
    last_ = add_whole(app_, name.name, into, range)->type_name(name.type)->description(help);
    return *this;
}

Verb& Verb::required() {
    last_->required();
    return *this;
}

Verb& Verb::flag(const char* name, bool& into, const char* help) {
    add_flag(app_, name, into, help);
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

Verb& Verb::help(std::string_view text, std::initializer_list<std::string_view> examples) {
    std::string footer = std::string(text) + "\n\nTry:";
    for (const std::string_view example : examples) {
        footer += fmt::format("\n  distkv {} {}{}{}", app_.get_parent()->get_name(),
                              app_.get_name(), example.empty() ? "" : " ", example);
    }
    app_.footer(footer);
    return *this;
}

Verb& Verb::check(Check check) {
    check_ = std::move(check);
    return *this;
}

void AdminVerbs::begin_family(const char* name, const char* one_line, std::string_view text,
                              std::string examples) {
    text_ = text;
    examples_ = std::move(examples);
    family_ = name == nullptr ? &program_ : &add_verb(program_, name, one_line, text_, examples_);
}

Verb AdminVerbs::add(const char* name, const char* one_line, Conversation talk) {
    CLI::App& app = add_verb(*family_, name, one_line, text_, examples_);
    Verb::Check& check = checks_.emplace_back();
    actions_[&app] = [this, &check, talk = std::move(talk)](const Output& output) {
        const base::Result<void> usable = check ? check(at_) : base::Result<void>();
        return usable ? converse(at_, login_, output, talk)
                      : complain(output, Exit::kBadUsage, usable.error().detail);
    };
    add_login_options(app, login_);
    return Verb(app, check)
        .option({"--at", "URL"}, at_,
                "Any node: HOST:PORT or https://HOST:PORT (DISTKV_AT; default localhost:8009)")
        .flag("--json", json_, "Print one line of JSON");
}

base::Result<void> report(const wire::Json& answer, const std::string& sentence,
                          const Output& output) {
    output.out << (output.json ? answer.line() : printable(sentence)) << "\n";
    return {};
}

std::string shown(const wire::Json& value) {
    return printable(admin::plain_text(value));
}

std::string rpo_text(const admin::RpoInfo& rpo) {
    if (rpo.ms.value_or(0) == 0) {
        return rpo.ms ? "0" : "unknown";
    }
    return grouped(*rpo.ms) + " ms, " +
           (rpo.writes ? counted(*rpo.writes, "write") : "writes unknown");
}

std::string rpo_text(const admin::CutOffRpo& rpo) {
    return grouped(rpo.ms) + " ms" +
           (rpo.writes > 0U ? ", about " + counted(*rpo.writes, "write") : "");
}

std::string backup_age_text(std::optional<std::uint64_t> seconds) {
    constexpr std::pair<std::uint64_t, char> kUnits[] = {{86'400, 'd'}, {3600, 'h'}, {60, 'm'}};
    for (const auto& [unit, letter] : kUnits) {
        if (seconds >= 2 * unit) {
            return fmt::format("{}{} ago", *seconds / unit, letter);
        }
    }
    return seconds ? fmt::format("{}s ago", *seconds) : "never";
}

admin::Calls calls_by(const AdminClient& client) {
    return {client.world(), [&client](admin::HttpQuestion question) {
                question.endpoint = client.at();
                return client.send(std::move(question));
            }};
}

}  // namespace distkv::cli
