#include "cli/shell/shell.h"

#include <istream>

#include "admin/api/cluster.h"
#include "cli/admin/admin_client.h"
#include "cli/dev/beacon.h"
#include "cli/shell/commands.h"
#include "cli/shell/editor.h"
#include "cli/shell/session.h"
#include "cli/text/format.h"
#include "commands/words.h"
#include "geo/geography.h"
#include "service/consistency.h"

namespace distkv::cli {

namespace {

constexpr std::string_view kShellText =
    "Without a command it is a shell, with history, completion and hints, or it reads commands "
    "from a pipe and stops at the first error. It finds a running `distkv dev` by itself, and "
    "otherwise calls 127.0.0.1:6379. On a terminal it shows who answered, and how fast. Options "
    "stand before the command. Exit code 1 after an error.";
constexpr std::string_view kShellExamples = R"(Try:
  distkv cli
  distkv cli set greeting hello
  distkv cli --region asia-pac --level strong get greeting
  distkv cli --at rediss://ann@db.example.com:6379 --ca ca.pem
  distkv cli --json <commands.txt)";

Result<CommandWords> parse_level_words(const std::string& text) {
    CommandWords words = TRY(words_of_line(text));
    const std::vector<ByteView> views(words.begin(), words.end());
    wire::RespArguments rest = views;
    if (rest.empty() || !service::take_consistency(rest) || !rest.empty()) {
        return fail(Errc::kInvalid, in_quotes(text) + " is not a level; use " +
                                        model::level_names() + ", such as 'bounded 500ms'");
    }
    return words;
}

struct ShellTarget {
    ServerUrl url;
    std::vector<RespNode> nodes = {};  // Empty: the URL is of HTTP, and that node knows them.
};

// DISTKV_AT is also for the other verbs, so its "host:port" is a port of HTTP.
Result<ShellTarget> target_of(const ShellOptions& options) {
    const std::string at = or_variable(options.at, "DISTKV_AT");
    if (at.empty()) {
        if (std::vector<RespNode> nodes = TRY(find_dev()); !nodes.empty()) {
            return ShellTarget{{.scheme = "redis", .address = ""}, std::move(nodes)};
        }
    }
    ShellTarget target{TRY(parse_server_url(at.empty() ? "127.0.0.1:6379" : at))};
    if (target.url.is_redis() || at.empty() || (!options.at.empty() && !target.url.is_http())) {
        target.nodes = {{.address = target.url.address, .region = ""}};
    }
    return target;
}

// The node that was asked comes first.
Task<Result<std::vector<RespNode>>> nodes_known_to(const AdminClient& client) {
    const auto cluster = co_await client.ask(admin::kClusterStatus);
    if (!cluster) {
        co_return fail(
            cluster.error().code,
            "cannot learn the port for Redis clients, which --at redis://HOST:PORT would "
            "name: {}",
            cluster.error().detail);
    }
    std::vector<RespNode> nodes;
    for (const admin::NodeInfo& node : cluster->nodes) {
        if (node.up && !node.resp.empty()) {
            const bool was_asked = address_of(node.http) == address_of(client.at());
            nodes.insert(was_asked ? nodes.begin() : nodes.end(),
                         {.address = address_of(node.resp), .region = node.region});
        }
    }
    if (nodes.empty()) {
        co_return fail(Errc::kRetry, "no node serves Redis clients; see `distkv cluster status`");
    }
    co_return nodes;
}

bool is_same_region(const std::string& one, const std::string& other) {
    const auto here = geo::find_place(one);
    const auto there = geo::find_place(other);
    return one == other || (here && there && here->at == there->at);
}

ShellSession::Options session_options(const ShellOptions& options, ShellTarget target,
                                      Login login) {
    ShellSession::Options session{.addresses = {}, .login = std::move(login), .settings = {}};
    for (const bool is_near : {true, false}) {
        for (const RespNode& node : target.nodes) {
            if (is_same_region(node.region, options.region) == is_near) {
                session.addresses.push_back(node.address);
            }
        }
    }
    const std::string& keyspace = options.keyspace.empty() ? target.url.keyspace : options.keyspace;
    if (!keyspace.empty()) {
        session.settings.push_back({"SELECT", keyspace});
    }
    if (!options.region.empty()) {
        session.settings.push_back({"REGION", options.region});
    }
    if (!options.level.empty()) {
        CommandWords& words = session.settings.emplace_back(options.level);
        words.insert(words.begin(), "CONSISTENCY");
    }
    return session;
}

// Returns false if the words end the shell.
Task<Result<bool>> obey(ShellSession& session, Result<CommandWords> line, const Output& output) {
    const CommandWords words = CO_TRY(std::move(line));
    const std::string first = words.empty() ? "" : commands::lower_case(words.front());
    if (first == "quit" || first == "exit") {
        co_return false;
    }
    if (first == "help") {
        output.out << shell_help({words.begin() + 1, words.end()}) << std::flush;
    } else if (!words.empty()) {
        CO_TRY(co_await session.run(words));
    }
    co_return true;
}

Task<void> talk_with_person(ShellSession& session, const Output& output) {
    const std::string home = or_variable("", "HOME");
    LineEditor editor(home.empty() ? "" : home + "/.distkv_history");
    output.out << "Connected to " << session.place() << ". Try `help`; Control-D ends.\n"
               << std::flush;
    while (const std::optional<std::string> line = editor.read(session.prompt())) {
        const Result<bool> goes_on = co_await obey(session, words_of_line(*line), output);
        if (goes_on && !*goes_on) {
            co_return;
        }
        if (!goes_on) {
            output.out << output.paint("(error) " + printable(goes_on.error().detail), Tone::kBad)
                       << '\n'
                       << std::flush;
        }
        if (!goes_on && goes_on.error().code == Errc::kUnknown) {
            static_cast<void>(co_await session.connect());  // If not, the next command says why.
        }
    }
    output.out << '\n';
}

// Runs the lines of a pipe, and stops at the first error. Later lines may rely on earlier ones:
// after a SELECT that has failed, they would write to the wrong keyspace.
Task<Result<void>> obey_input(ShellSession& session, const Output& output) {
    std::string line;
    for (std::size_t number = 1; output.in != nullptr && output.out && getline(*output.in, line);
         ++number) {
        const Result<bool> goes_on = co_await obey(session, words_of_line(line), output);
        if (!goes_on) {
            co_return fail(goes_on.error().code, "line {}: {}", number, goes_on.error().detail);
        }
        if (!*goes_on) {
            break;
        }
    }
    co_return Result<void>();
}

bool is_interactive(const ShellOptions& options, const Output& output) {
    return options.command.empty() && output.in_terminal && output.out_colours;
}

Task<Result<void>> serve_shell(World& world, const ShellOptions& options, ShellTarget target,
                               Login login, const Output& output) {
    if (target.nodes.empty()) {
        const AdminClient client(world, target.url.address, login, output);
        target.nodes = CO_TRY(co_await nodes_known_to(client));
    }
    ShellSession::Options begin = session_options(options, std::move(target), std::move(login));
    begin.is_interactive = is_interactive(options, output);
    ShellSession session(world, std::move(begin), output);
    CO_TRY(co_await session.connect());
    if (is_interactive(options, output)) {
        co_await talk_with_person(session, output);
    } else if (options.command.empty()) {
        CO_TRY(co_await obey_input(session, output));
    } else {
        static_cast<void>(CO_TRY(co_await obey(session, options.command, output)));
    }
    co_return Result<void>();
}

Result<Exit> run_shell(const ShellOptions& options, const Output& output) {
    const ShellTarget target = TRY(target_of(options));
    const Login login = TRY(settle_login(target.url, options.login, output));
    if (is_interactive(options, output)) {
        hold_terminal_signals();
    }
    const auto node = TRY(calling_node(login));
    Result<void> outcome;
    // The reactor has only this task, which may therefore block while it waits for a line.
    node->start([&](World& world) -> Task<void> {
        allow_terminal_signals();
        outcome = co_await serve_shell(world, options, target, login, output);
    });
    node->join();
    return outcome ? Exit::kFine : complain(output, Exit::kRefused, outcome.error().detail);
}

}  // namespace

void add_shell_verb(Verb program, CommandWords command) {
    auto& into = program.keep<ShellOptions>({.command = std::move(command)});
    Verb verb = program.add("cli", "Send commands to a cluster: a shell, or one command",
                            kShellText, kShellExamples);
    verb.option({"command", "..."}, program.keep<std::string>(),
                "A command and its arguments, like: get greeting")
        .option({"--at", "URL"}, into.at,
                "A node: HOST:PORT, redis://, rediss://, or its http(s):// (DISTKV_AT)")
        .option({"--region", "REGION"}, into.region,
                "Be a client in this region, and prefer its nodes")
        .parsed({"--level", "LEVEL"}, into.level,
                "A consistency level, such as causal or 'bounded 500ms' (default: the keyspace's)",
                parse_level_words)
        .option({"--keyspace", "NAME"}, into.keyspace,
                "The keyspace (default: the user's own, or `default`)")
        .json("Print one line of JSON for each reply");
    add_login_options(verb, into.login);
    verb.runs(run_shell, into);
}

CommandWords take_shell_command(std::vector<std::string>& words) {
    if (words.empty() || words.front() != "cli") {
        return {};
    }
    auto word = words.begin() + 1;
    while (word != words.end() && word->starts_with('-')) {
        const bool stands_alone = *word == "--json" || *word == "--help" || *word == "-h" ||
                                  *word == "--" || word->contains('=');
        word += stands_alone || word + 1 == words.end() ? 1 : 2;
    }
    CommandWords command(word, words.end());
    words.erase(word, words.end());
    return command;
}

}  // namespace distkv::cli
