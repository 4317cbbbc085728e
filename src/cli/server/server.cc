#include <sys/stat.h>
#include <unistd.h>

#include "cli/arguments.h"
#include "cli/dev/faults.h"
#include "cli/login.h"
#include "cli/server/node.h"
#include "cli/server/private_file.h"
#include "cli/server/verbs.h"
#include "control/enrolment.h"

namespace distkv::cli {

using node::Settings;

namespace {

Result<Settings> read_settings(const Server& options) {
    return node::parse_settings(TRY(read_config_file(options.config)), options.config,
                                options.environment);
}

// Each mistake has a line of its own.
Exit complain_of_settings(const Output& output, std::string_view mistakes) {
    for (std::size_t end = 0; !output.json && (end = mistakes.find('\n')) != std::string::npos;) {
        complain(output, Exit::kBadUsage, mistakes.substr(0, end));
        mistakes.remove_prefix(end + 1);
    }
    return complain(output, Exit::kBadUsage, mistakes);
}

// A service manager restarts a node that has failed, unless the exit code is kBadUsage. A restart
// cannot help a program that is too old for its data or its cluster, so those errors get that code.
Exit complain_of_failure(const Output& output, const Error& why) {
    const bool blames_files =
        why.detail.contains(control::kKnowsMore) || why.detail.contains(control::kIsOutgrown);
    return complain(output, blames_files ? Exit::kBadUsage : Exit::kRefused, why.detail);
}

Exit serve_once(const Server& options, const Output& output, bool& again) {
    const auto settings = read_settings(options);
    if (!settings) {
        return complain_of_settings(output, settings.error().detail);
    }
    base::LogDial dial(settings->log_level);
    const auto node =
        ServerNode::start({.settings = *settings,
                           .log_dial = dial,
                           .stop_on_signals = true,
                           .read_again = [&options] { return read_settings(options); },
                           .start_again = [&again] { again = true; },
                           .checks_for_other_clusters = true,
                           .more_routes = [](World&) { return fault_routes(nullptr, nullptr); }});
    if (!node) {
        return complain_of_failure(output, node.error());
    }
    if (*node == nullptr) {
        return Exit::kFine;  // It was asked to stop, and has.
    }
    // Only now is it certain that the folder is a node's, and not a mistake in the settings.
    if (const auto closed = close_to_others(settings->data); !closed) {
        output.err << "distkv: " << closed.error().detail << "\n";
    }
    const Result<void> ended = (*node)->join();
    return ended ? Exit::kFine : complain_of_failure(output, ended.error());
}

}  // namespace

std::map<std::string, std::string> environment_of_settings() {
    // These variables are for tests, not for a node.
    constexpr std::string_view kOthers[] = {"DISTKV_MUTANT", "DISTKV_REWRITE", "DISTKV_SIM_"};
    std::map<std::string, std::string> found;
    for (char** each = ::environ; each != nullptr && *each != nullptr; ++each) {
        const std::string_view variable = *each;
        const std::size_t equals = variable.find('=');
        const bool other = std::ranges::any_of(
            kOthers, [variable](std::string_view name) { return variable.starts_with(name); });
        const bool is_login = std::ranges::count(kLoginVariables, variable.substr(0, equals)) > 0;
        if (variable.starts_with("DISTKV_") && !other && !is_login &&
            equals != std::string_view::npos) {
            found.emplace(variable.substr(0, equals), variable.substr(equals + 1));
        }
    }
    return found;
}

Exit run_server(const Server& options, const Output& output) {
    ::umask(S_IRWXG | S_IRWXO);  // RocksDB has no other way to be told that its files are private.
    for (;;) {
        bool again = false;
        const Exit exit = serve_once(options, output, again);
        if (!again || exit != Exit::kFine) {
            return exit;
        }
    }
}

}  // namespace distkv::cli
