#include "cli/completion.h"

#include <CLI/CLI.hpp>

namespace distkv::cli {
namespace {

struct ShellScript {
    std::string_view shell;
    std::string_view text;
};

constexpr ShellScript kShellScripts[] = {
    {"bash", R"sh(_distkv() {
    mapfile -t COMPREPLY < <("$1" complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null | cut -f 1)
}
complete -o default -F _distkv distkv
)sh"},
    {"zsh", R"sh(#compdef distkv
_distkv() {
    local -a found=(${(f)"$($words[1] complete "${(@)words[2,CURRENT]}" 2>/dev/null)"})
    found=("${(@)found/$'\t'/:}")
    _describe distkv found || _files
}
if [[ $funcstack[1] == _distkv ]]; then _distkv; else compdef _distkv distkv; fi
)sh"},
    {"fish", R"sh(function __distkv_complete
    set -l words (commandline -opc)
    set -l last (commandline -ct)
    $words[1] complete $words[2..] "$last" 2>/dev/null | string match -r '.+'
    or __fish_complete_path "$last"
end
complete -c distkv -f -a '(__distkv_complete)'
)sh"},
};

bool takes_value(const CLI::App& verb, const std::string& word) {
    const CLI::Option* const option =
        word.starts_with('-') ? verb.get_option_no_throw(word) : nullptr;
    return option != nullptr && option->get_items_expected_min() > 0;
}

}  // namespace

void add_completions_verb(Verb program) {
    Verb completions =
        program.add("completions", "Print the script that completes verbs in a shell",
                    "The Debian package installs these scripts. Otherwise load one when the shell "
                    "starts.",
                    R"(Try:
  source <(distkv completions bash)
  source <(distkv completions zsh)          after compinit
  distkv completions fish | source)");
    for (const ShellScript& script : kShellScripts) {
        completions
            .add(std::string(script.shell), fmt::format("For {}", script.shell),
                 "Prints the script. It asks the installed program for verbs and options at each "
                 "Tab.",
                 fmt::format("Try:\n  distkv completions {}", script.shell))
            .runs([&script](const Output& output) {
                output.out << script.text;
                return Exit::kFine;
            });
    }
}

std::string complete(const CLI::App& program, std::span<const std::string> words) {
    if (words.empty()) {
        return {};
    }
    if (words.size() > 1 && words.front() == "help") {
        words = words.subspan(1);
    }
    const std::string& begun = words.back();
    const CLI::App* verb = &program;
    bool is_value = false;
    for (const std::string& word : words.first(words.size() - 1)) {
        if (const CLI::App* const next = is_value ? nullptr : find_verb(*verb, word)) {
            verb = next;
        }
        is_value = !is_value && takes_value(*verb, word);
    }
    std::string lines;
    const auto offer = [&](const std::string& name, const std::string& what) {
        if (!is_value && name.starts_with(begun)) {
            lines += fmt::format("{}\t{}\n", name, what);
        }
    };
    if (begun.starts_with('-')) {
        for (const CLI::Option* option : verb->get_options()) {
            for (const std::string& name : option->get_lnames()) {
                offer("--" + name, option->get_description());
            }
        }
    } else {
        for (const CLI::App* each : verb->get_subcommands({})) {
            offer(each->get_name(), each->get_description());
        }
    }
    return lines;
}

}  // namespace distkv::cli
