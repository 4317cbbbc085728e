// `distkv advise ...`: which level and mode suit some data, and what they cost.
#include "cli/admin/verbs.h"

#include "admin/keyspaces/history_text.h"
#include "cli/admin/outlook.h"
#include "cli/advise/figures.h"
#include "cli/advise/measure.h"
#include "cli/physics/physics.h"
#include "cli/text/format.h"
#include "directory/check.h"

namespace distkv::cli::advise {

namespace {

enum class Topic : std::uint8_t { kClassify, kPacelc, kStorage, kCost, kMatrix };

struct NumberOption {
    const char* name;
    double Inputs::* member;
    DecimalRange range;
    Topic topic;  // `cost` also takes those of `storage`, and all take those of `classify`.
    const char* help;
};
// clang-format off
constexpr NumberOption kNumberOptions[] = {
    {"--route-factor", &Inputs::route_factor, {1, kRouteFactorMax}, Topic::kClassify,
     "How much longer cables are than the straight line"},
    {"--uptime", &Inputs::uptime, {90, 100}, Topic::kPacelc, "Of one region, in percent"},
    {"--outages", &Inputs::outages, {0, 1000}, Topic::kPacelc, "Of one region, in a year"},
    {"--failover-s", &Inputs::failover_s, {0, 3600}, Topic::kPacelc, "Seconds of a failover"},
    {"--operator-s", &Inputs::operator_s, {0, 1e6}, Topic::kPacelc, "The same, if done by hand"},
    {"--keys", &Inputs::keys, {0, 1e13}, Topic::kStorage, "The number of keys"},
    {"--size", &Inputs::size, {0, 1e9}, Topic::kStorage, "Bytes of a key with its value"},
    {"--writes", &Inputs::writes, {0, 1e9}, Topic::kStorage, "Writes a second"},
    {"--nodes", &Inputs::nodes, {1, 1000}, Topic::kStorage, "Nodes in each region"},
    {"--reads", &Inputs::reads, {0, 1e9}, Topic::kCost, "Reads a second"},
    {"--price-node", &Inputs::price_node, {0, 1e6}, Topic::kCost, "Dollars for a node, a month"},
    {"--price-disk", &Inputs::price_disk, {0, 1000}, Topic::kCost, "For a GiB of disk, a month"},
    {"--price-transfer", &Inputs::price_transfer, {0, 1000}, Topic::kCost,
     "For a GiB between regions"}};
// clang-format on

struct AdviseOptions {
    std::string name;
    std::string keyspace;
    std::map<std::string_view, std::string> stated;  // Properties, by their options.
    std::map<std::string_view, std::optional<std::string>> numbers;
    Places places;
    std::string history;
    bool probes = false;
    bool is_offline = false;
    bool needs_cluster = false;  // One is named, so it is an error if it does not answer.
};

// Replaces those of `inputs` that the command line gives.
Result<Inputs> inputs_in(const AdviseOptions& options, Inputs inputs) {
    for (const NumberOption& each : kNumberOptions) {
        if (const std::optional<std::string>& text = options.numbers.at(each.name)) {
            const Result<double> number = parse_decimal(*text, each.range);
            if (!number) {
                return fail(Errc::kInvalid, each.name + (": " + number.error().detail));
            }
            inputs.*each.member = *number;
        }
    }
    return inputs;
}

Result<Needs> needs_in(const AdviseOptions& options) {
    Needs stated;
    for (const Property& each : properties()) {
        stated.*each.member = options.stated.at(each.option);
    }
    return needs_of(options.name, stated);
}

Result<void> check_advise(AdviseOptions& options, const std::string& at) {
    const bool exists = !options.keyspace.empty();
    const bool is_described =
        !options.name.empty() || !options.places.regions.empty() || !options.history.empty() ||

        std::ranges::any_of(options.stated, [](const auto& it) { return !it.second.empty(); });
    if (exists && (is_described || options.is_offline)) {
        return fail(Errc::kInvalid,
                    "--keyspace asks the cluster for its settings; do not describe the data too, "
                    "and leave out --offline");
    }
    if (!exists && !directory::is_name(options.name)) {
        return fail(Errc::kInvalid,
                    "name the data, with 1 to 64 of a-z, 0-9 and '_-.'; --help lists the kinds "
                    "that are known, like balances, chat and likes");
    }
    if (!exists && options.probes) {
        return fail(Errc::kInvalid,
                    "--probe needs a keyspace that exists; name it with --keyspace");
    }
    options.needs_cluster = exists || !or_variable(at, "DISTKV_AT").empty();
    static_cast<void>(TRY(admin::parse_history(options.history.empty() ? "0s" : options.history)));
    static_cast<void>(TRY(inputs_in(options, {})));
    static_cast<void>(TRY(needs_in(options)));
    return {};
}

// The answer of every verb but lint.
struct Advice {
    std::vector<std::string> needs_analysis;  // If there is a question, the rest is left out.
    std::optional<std::string> level;
    std::optional<std::string> mode;
    std::optional<std::string> command;
    std::vector<std::string> notes;
    Figures figures;
    std::optional<Matrix> matrix;
    bool is_measured = false;  // Something in it comes from a cluster. The last note says so.
    admin::Fields fields() {
        return {{"needs_analysis", needs_analysis},
                {"level", level},
                {"mode", mode},
                {"command", command},
                {"notes", notes},
                {"figures", figures},
                admin::maybe({"matrix", matrix})};
    }
};

std::string figure_text(double value, const std::string& unit) {
    if (unit == "bytes") {
        return size_text(static_cast<std::uint64_t>(std::min(value, 1e19)));
    }
    return unit == "dollars" ? "$" + fixed_decimals(value, 2)
           : unit == "%"     ? fixed_decimals(std::min(value, 99.99999), 5) + " %"
                             : fixed_decimals(value, 1) + " " + unit;
}

// Leaves out the columns for on_partition=ap, which would make the table too wide. A note below it
// says how they differ.
void print_matrix(const Matrix& matrix, const Output& output) {
    const auto is_shown = [&](std::size_t i) { return !matrix.requests[i].ends_with("ap"); };
    std::vector<Column> columns{"fault", "client in"};
    for (std::size_t i = 0; i < matrix.requests.size(); ++i) {
        if (is_shown(i)) {
            columns.push_back({matrix.requests[i]});
        }
    }
    Table table(std::move(columns));
    for (const MatrixRow& row : matrix.rows) {
        std::vector<Cell> cells{row.fault, shown(row.client)};
        for (std::size_t i = 0; i < row.answers.size(); ++i) {
            if (is_shown(i)) {
                cells.emplace_back(row.answers[i],
                                   row.answers[i] == "yes" ? Tone::kGood : Tone::kWarn);
            }
        }
        table.row(std::move(cells));
    }
    table.print(output);
}

void print_advice(const Advice& advice, const Output& output) {
    const std::string verdict =
        advice.level ? fmt::format("Level {}, mode {}.", shown(advice.level), shown(advice.mode))
                     : "Needs analysis.";
    output.out << output.paint(verdict, Tone::kBold) << "\n"
               << (advice.command ? "  " + shown(advice.command) + "\n\n" : "\n");
    Table table({"what", "formula", right("estimate"), right("measured")});
    for (const Figure& each : advice.figures) {
        table.row({shown(each.name), shown(each.formula), figure_text(each.estimate, each.unit),
                   each.measured ? figure_text(*each.measured, each.unit) : "-"});
    }
    if (!table.empty()) {
        table.print(output);
    } else if (advice.matrix) {
        print_matrix(*advice.matrix, output);
    }
    output.out << (table.empty() && !advice.matrix ? "" : "\n");
    for (const std::string& line : advice.level ? advice.notes : advice.needs_analysis) {
        output.out << (advice.level ? "" : "- ") << printable(line) << "\n";
    }
}

// Whether anything in the advice comes from a running cluster. Advice that has no figures does if
// the round trips between its regions were measured.
bool rests_on_measurement(const Figures& figures, const Plan& plan, const Measured& measured) {
    if (!figures.empty()) {
        return std::ranges::any_of(figures, [](auto& each) { return each.measured.has_value(); });
    }
    return std::ranges::any_of(plan.planet.round_trips, [&](const admin::RoundTrip& trip) {
        return round_trip_ms(measured.planet, trip.from, trip.to).has_value();
    });
}

Advice advice_on(Topic topic, const Plan& plan, const Inputs& inputs, const Measured& measured) {
    const admin::KeyspaceInfo& keyspace = plan.keyspace;
    Advice advice{.level = keyspace.policy.text("level"), .mode = keyspace.mode};
    advice.command = plan.command.empty() ? std::nullopt : std::optional(plan.command);
    switch (topic) {
        case Topic::kClassify:
            advice.notes = {
                survival_of(keyspace),
                fmt::format("The mean read travels for {:.0f} ms, and the mean write for "
                            "{:.0f} ms: see `distkv advise pacelc`.",
                            mean_ms(plan, read_way), mean_ms(plan, write_way))};
            break;
        case Topic::kPacelc:
            advice.figures = pacelc_figures(plan, inputs, measured);
            advice.notes = {pacelc_class(keyspace), survival_of(keyspace),
                            "Estimates count only the travel, with measured round trips if known."};
            break;
        case Topic::kStorage:
            advice.figures = storage_figures(plan, inputs, measured);
            advice.notes = {"Estimates leave out compression, the log, and room for compactions.",
                            "The measured size on disks leaves out the latest writes."};
            break;
        case Topic::kCost:
            advice.figures = cost_figures(plan, inputs, measured);
            advice.notes = {"The default prices are examples. Give your own: see --help."};
            break;
        case Topic::kMatrix: {
            Result<Matrix> matrix = matrix_for(keyspace, plan.planet);
            if (!matrix) {
                return {.needs_analysis = {matrix.error().detail}};
            }
            advice.matrix = std::move(*matrix);
            advice.notes = {
                fmt::format("Ten seconds after the fault, without an operator. The home "
                            "is {}. Bounded allows 2 s.",
                            *keyspace.home),
                "With on_partition=ap, a bounded, quorum or strong 'no' is a stale read."};
            if (keyspace.mode == "active") {
                advice.notes.emplace_back(
                    "A causal read waits if it rests on a write that is missing.");
            }
        }
    }
    if (topic <= Topic::kPacelc && plan.cluster_regions == 2 && keyspace.mode != "active") {
        advice.notes.emplace_back("But two regions need a third voter: docs/operate/recovery.md.");
    }
    advice.is_measured = rests_on_measurement(advice.figures, plan, measured);
    return advice;
}

Task<Result<Advice>> advice_on_keyspace(const AdminClient& client, const AdviseOptions& options,
                                        Topic topic, Measured measured) {
    admin::KeyspaceDetails details =
        CO_TRY(co_await client.ask(admin::kDescribeKeyspace, {options.keyspace}));
    admin::KeyspaceInfo& keyspace = details.keyspace;
    if (keyspace.regions.empty() || !keyspace.quorums || keyspace.policy.text("level") == "none" ||
        (topic != Topic::kMatrix && keyspace.policy.text("tags") != "none")) {
        co_return Advice{.needs_analysis = {"The formulas need a keyspace with regions, without "
                                            "tags, and above the level none."}};
    }
    keyspace.home = keyspace.home.value_or(keyspace.regions.front());
    if (keyspace.safety && keyspace.safety->standbys.size() == 1) {
        keyspace.policy.values["standby"] = wire::Json(keyspace.safety->standbys.front());
    }
    Inputs found;
    if (details.keys && details.bytes) {
        measured.bytes = static_cast<double>(*details.bytes);
        found.keys = static_cast<double>(*details.keys);
        found.size = found.keys > 0 ? *measured.bytes / found.keys : found.size;
    }
    Places places = options.places;
    double nodes = 0;
    for (const admin::RegionInfo& each : measured.planet.regions) {
        if (std::ranges::count(keyspace.regions, each.name) > 0) {
            places.regions += (places.regions.empty() ? "" : ",") + each.name;
            nodes += static_cast<double>(each.nodes);
        }
    }
    found.nodes = nodes / static_cast<double>(keyspace.regions.size());
    const Inputs inputs = CO_TRY(inputs_in(options, found));
    places.route_factor = inputs.route_factor;
    Plan plan = CO_TRY(survey(places, measured.planet));
    plan.keyspace = keyspace;
    CO_TRY(co_await measure_keyspace(client, keyspace.name, measured));
    if (options.probes) {
        CO_TRY(co_await probe_keyspace(client, keyspace, measured));
    }
    co_return advice_on(topic, plan, inputs, measured);
}

Result<Advice> advice_on_data(const AdviseOptions& options, Topic topic, const Measured& measured) {
    const Needs needs = TRY(needs_in(options));
    const Inputs inputs = TRY(inputs_in(options, {}));
    Places places = options.places;
    places.route_factor = inputs.route_factor;
    Plan plan = TRY(survey(places, measured.planet));
    const Choice choice = classify(needs, plan.planet.regions.size());
    if (!choice.open.empty()) {
        return Advice{.needs_analysis = choice.open};
    }
    if (choice.mode == "active" && !options.history.empty()) {
        return Advice{.needs_analysis = {"An active keyspace has no history. Leave out --history, "
                                         "or choose --conflicts forbid and --cut-off wait."}};
    }
    plan = with_keyspace(plan, choice,
                         {.name = options.name,
                          .history = options.history,
                          .nodes = static_cast<std::uint64_t>(inputs.nodes)});
    Advice advice = advice_on(topic, plan, inputs, measured);
    if (topic == Topic::kClassify) {
        advice.notes.insert(advice.notes.begin(), choice.reasons.begin(), choice.reasons.end());
    }
    for (const admin::RegionInfo& each : plan.planet.regions) {
        if (each.nodes == 0 && !measured.planet.regions.empty()) {
            advice.notes.push_back(fmt::format("The command needs nodes in {} first.", each.name));
        }
    }
    return advice;
}

Task<Result<void>> give_advice(const AdminClient& client, const AdviseOptions& options, Topic topic,
                               const Output& output) {
    Measured measured;
    if (!options.is_offline) {
        const Result<admin::RegionList> planet = co_await measure_planet(client);
        if (planet || options.needs_cluster) {
            measured.planet = CO_TRY(planet);
        }
    }
    Advice advice;
    if (options.keyspace.empty()) {
        advice = CO_TRY(advice_on_data(options, topic, measured));
    } else {
        advice = CO_TRY(co_await advice_on_keyspace(client, options, topic, measured));
    }
    advice.notes.push_back(
        measured.planet.regions.empty()
            ? "No cluster with regions was measured; --at names one."
            : fmt::format("{} on the cluster at {}.",
                          advice.is_measured ? "Measured" : "Nothing here was measured",
                          client.url()));
    co_return show(advice, print_advice, output);
}

struct LintOptions {
    std::uint64_t seconds = 5;
    std::vector<std::string> need_strong;
};

struct LintReport {
    std::vector<Finding> findings;
    std::uint64_t nodes = 0;
    admin::Fields fields() { return {{"findings", findings}, {"nodes", nodes}}; }
};

void print_lint(const LintReport& found, const Output& output) {
    for (const Finding& each : found.findings) {
        output.out << output.paint(shown(each.keyspace) + ": " + each.pattern, Tone::kWarn) << "\n";
        for (const std::string& line : each.evidence) {
            output.out << printable(line) << "\n";
        }
        output.out << each.advice << "\n  " << printable(each.command) << "\n\n";
    }
    output.out << fmt::format("{} on {}.\n", counted(found.findings.size(), "finding"),
                              counted(found.nodes, "node"));
}

Task<Result<void>> run_lint(const AdminClient& client, const LintOptions& options,
                            const Output& output) {
    const Watch watch =
        CO_TRY(co_await watch_cluster(client, std::chrono::seconds(options.seconds)));
    std::vector<std::string> need_strong = options.need_strong;
    for (const DataKind& each : data_kinds()) {
        if (each.needs.freshness == "latest") {
            need_strong.emplace_back(each.name);
        }
    }
    const LintReport found{lint(watch, need_strong), watch.nodes.size()};
    CO_TRY(show(found, print_lint, output));
    co_return found.findings.empty()
        ? Result<void>()
        : fail(Errc::kInvalid, "lint has found " + counted(found.findings.size(), "anti-pattern"));
}

std::string kinds_help() {
    std::string text = "These kinds of data preset the four properties; an option overrides one:";
    for (const auto& [name, needs] : data_kinds()) {
        text += fmt::format("\n  {:10} --freshness {:7} --conflicts {:6} --loss {:7} --cut-off {}",
                            name, needs.freshness, needs.conflicts, needs.loss, needs.cut_off);
    }
    return text;
}

Verb add_topic(AdminVerbs& verbs, AdviseOptions& options, Topic topic, const char* name,
               const char* one_line) {
    Verb verb =
        verbs.add(name, one_line, [&options, topic](const auto& client, const auto& output) {
            return give_advice(client, options, topic, output);
        });
    verb.option({"data", "DATA"}, options.name, "A kind of data, or a name for your own")
        .check([&options, &verbs] { return check_advise(options, verbs.at()); });
    for (const Property& each : properties()) {
        verb.option({each.option, "WORD"}, options.stated[each.option], each.question);
    }
    verb.option({"--users", "PLACE=WEIGHT,..."}, options.places.users,
                "Where the users are, like london=3,tokyo=1 (default: alike in each region)")
        .option({"--regions", "PLACE,..."}, options.places.regions,
                "Where the data may be (default: the cluster's regions, or else the users' places)")
        .option({"--history", "TIME"}, options.history, "How long old versions are kept, like 24h")
        .flag("--offline", options.is_offline, "Ask no cluster, even if one is reachable");
    if (topic != Topic::kClassify) {
        verb.option({"--keyspace", "NAME"}, options.keyspace,
                    "Instead of DATA: a keyspace of the cluster, beside its measured values");
    }
    for (const NumberOption& each : kNumberOptions) {
        std::optional<std::string>& text = options.numbers[each.name];
        if (each.topic == topic || each.topic == Topic::kClassify ||
            (each.topic == Topic::kStorage && topic == Topic::kCost)) {
            verb.option({each.name, "X"}, text,
                        fmt::format("{} (default {})", each.help, Inputs().*each.member));
        }
    }
    return verb;
}

}  // namespace

void add_verbs(AdminVerbs& verbs) {
    auto& options = verbs.family<AdviseOptions>(
        "advise", "Choose a level and a mode for some data, and see what they cost",
        "Describe the data and where its users are. No cluster is needed; if one answers, its "
        "regions and measured round trips are used. 'Needs analysis' names what is still open.",
        R"(Try:
  distkv advise classify balances --users new-york=5,london=3,tokyo=2
  distkv advise pacelc --keyspace default --probe
  distkv advise lint)");
    add_topic(verbs, options, Topic::kClassify, "classify",
              "Derive the level, the mode and the command")
        .help(
            "Chooses the weakest level and the fastest mode that the data allows, and the home "
            "with the fastest mean write.\n\n" +
                kinds_help(),
            {"chat --users london=3,tokyo=1", "balances --loss rare",
             "scores --freshness any --conflicts merge --loss seconds --cut-off serve"});
    add_topic(verbs, options, Topic::kPacelc, "pacelc", "Show latency and availability")
        .flag("--probe", options.probes,
              fmt::format("Time some reads and writes of the key {}", kProbeKey))
        .help(
            "PACELC: in a Partition, a request stays Available or Consistent; Else it has low "
            "Latency or is Consistent. Regions are taken to fail independently.\n\n" +
                kinds_help(),
            {"balances --users london,sydney --regions us-east,eu-west,singapore",
             "--keyspace default --probe"});
    add_topic(verbs, options, Topic::kCost, "cost", "Show the cost of a month")
        .help("Adds up nodes, disks and the traffic between regions.\n\n" + kinds_help(),
              {"likes --reads 50000 --writes 5000 --size 40 --price-transfer 0.09"});
    add_topic(verbs, options, Topic::kStorage, "storage", "Show the space on all disks")
        .help("With --keyspace, the cluster gives the defaults of keys, size and nodes.\n\n" +
                  kinds_help(),
              {"balances --keys 5e7 --size 200 --history 30d", "--keyspace default"});
    add_topic(verbs, options, Topic::kMatrix, "matrix", "Show what is answered under which fault")
        .help("Has a column for each level of reads, and one for writes.\n\n" + kinds_help(),
              {"chat", "--keyspace default"});
    auto& lint_options = verbs.more_options<LintOptions>();
    verbs.add("lint", "Watch a cluster, and name anti-patterns", lint_options, run_lint)
        .option({"--seconds", "N"}, lint_options.seconds, "How long to watch (default 5)", {1, 10})
        .option({"--strong", "NAME"}, lint_options.need_strong,
                "Keyspaces that must be strong, besides those named after such a kind of data")
        .help(
            "'Strong by default': the default level sends many reads to a far home. A partition "
            "shows from about 80 requests a second at one node. 'Wanting C, A and P': a strong "
            "keyspace gives up consistency to stay available. 'Mixed levels in one flow': a write "
            "follows a weaker read. The exit code is 1 after a finding.",
            {"", "--seconds 10 --strong ledger"});
}

}  // namespace distkv::cli::advise
