// `distkv explain` runs a command and draws its waterfall. `distkv requests` shows those kept.

#include "admin/api/cluster.h"
#include "admin/api/requests.h"
#include "cli/admin/verbs.h"
#include "cli/text/format.h"
#include "directory/check.h"
#include "resp/command_table.h"

namespace distkv::cli {

using admin::Waterfall;
using wire::Json;

namespace {

struct ExplainOptions {
    std::vector<std::string> words;
    std::optional<std::string> from;
    std::optional<std::string> keyspace;
    std::optional<std::string> level;
    std::optional<std::string> write_level;
    std::string max_staleness = "1s";
    bool all_levels = false;
};

struct RequestsOptions {
    admin::ListRequests list{.limit = 20};
    bool slow = false;
};

// ---- Printing

std::string millis_or_blank(std::uint64_t micros) {
    return micros == 0 ? "" : fmt::format("{:.3f}", static_cast<double>(micros) / 1000);
}

std::string bar_of(const admin::WaterfallStep& step, std::uint64_t total_us) {
    static constexpr std::uint64_t kWidth = 20;
    const auto column = [total_us](std::uint64_t us) {
        return std::min(kWidth, us * kWidth / std::max<std::uint64_t>(total_us, 1));
    };
    const std::uint64_t from = std::min(column(step.start_us), kWidth - 1);
    const std::uint64_t until = std::max(column(step.start_us + step.took_us), from);
    return std::string(from, ' ') + (until == from ? "|" : std::string(until - from, '#'));
}

void print_waterfall(const Waterfall& all, const Output& output) {
    Table table({"layer", "where", "when", right("own ms"), right("light"), "decision"});
    for (const admin::WaterfallStep& step : all.steps) {
        const bool shows_stamp = step.stamp && step.layer.ends_with("stamp");  // 1.0 says "stamp".
        table.row({std::string(std::min<std::uint64_t>(step.depth, 4), ' ') + shown(step.layer),
                   fmt::format("{} {}", shown(step.region), step.node), bar_of(step, all.total_us),
                   millis_or_blank(step.own_us), millis_or_blank(step.light_us),
                   shown(step.decision) + (shows_stamp ? " " + shown(step.stamp) : "")});
        if (!step.reason.empty()) {
            table.row({"", "", "", "", "", {"  " + shown(step.reason), Tone::kFaint}});
        }
    }
    table.row({{"total", Tone::kBold},
               "",
               "",
               millis_or_blank(all.total_us),
               millis_or_blank(all.light_us),
               fmt::format("{} in '{}', request {}", shown(all.command), shown(all.keyspace),
                           shown(all.id.substr(0, 8)))});
    table.print(output);
}

// ---- distkv explain

struct Explained {
    Waterfall waterfall;
    Json answer;       // The whole body, with the result or the problem.
    Json certificate;  // Null if the command has failed.

    [[nodiscard]] std::string result() const {
        const Json* const found = answer.find("result");
        return printable(found != nullptr ? found->line() : waterfall.error.value_or(""));
    }
    [[nodiscard]] std::string certified(std::string_view name) const {
        return certificate.find(name) == nullptr ? "" : shown(*certificate.find(name));
    }
};

// Returns the node to ask. A request counts as coming from the region of the node that receives it,
// so --from chooses a node there.
Task<Result<std::string>> endpoint_in(const AdminClient& client, const ExplainOptions& options) {
    if (!options.from) {
        co_return client.at();
    }
    std::set<std::string> regions;
    const auto status = CO_TRY(co_await client.ask(admin::kClusterStatus));
    for (const admin::NodeInfo& node : status.nodes) {
        if (node.up && node.region == *options.from) {
            co_return client.login().endpoint(node.http);
        }
        if (node.up) {
            regions.insert(node.region);
        }
    }
    co_return fail(Errc::kInvalid, "no node is up in '{}'; --from takes {}", *options.from,
                   shown(std::vector(regions.begin(), regions.end())));
}

Task<Result<Explained>> explain_at(const AdminClient& client, const std::string& endpoint,
                                   const ExplainOptions& options) {
    std::string levels = options.level.value_or("");
    levels += options.level == "bounded" ? "; max-staleness=" + options.max_staleness : "";
    if (options.write_level) {
        levels += (levels.empty() ? "write-level=" : "; write-level=") + *options.write_level;
    }
    admin::HttpQuestion question{
        .endpoint = endpoint,
        .method = "POST",
        .target = "/v1/commands/" + *options.keyspace + "?explain=true&certificate=true",
        .body = Json(Json::Object{{"command", admin::to_json(options.words)}}).line(),
        .is_json = true,
        // The node must give up before this program does, to tell its steps and the outcome.
        .fields = {{"X-DistKV-Timeout", "8s"}}};
    if (!levels.empty()) {
        question.fields.push_back({"Consistency", printable(levels)});
    }
    Result<admin::HttpCallResult> sent = co_await client.send(std::move(question));
    if (!sent && sent.error().code == Errc::kUnknown) {
        sent.error().detail.insert(0, "UNKNOWN whether the command has run: ");
    }
    const admin::HttpCallResult said = CO_TRY(std::move(sent));
    Explained done{.answer = wire::parse_json(said.body).value_or(Json())};
    const Json* const explanation = done.answer.find("explanation");
    if (explanation == nullptr || !admin::read_json(*explanation, done.waterfall) ||
        done.waterfall.command.empty()) {
        co_return fail(Errc::kInvalid, said.status == 200
                                           ? "the command has run, but it names no key, so it "
                                             "has no steps; try GET or SET"
                                           : said.problem());
    }
    done.waterfall.command = commands::upper_case(options.words.front());
    for (const admin::HttpText& field : said.fields) {
        if (wire::same_name(field.name, "X-DistKV-Certificate")) {
            done.certificate = wire::parse_json(field.value).value_or(Json());
        }
    }
    co_return done;
}

Task<Result<void>> compare_levels(const AdminClient& client, const std::string& endpoint,
                                  ExplainOptions options, const Output& output) {
    Table table(
        {"level", "answered in", right("total ms"), right("light"), right("age ms"), "answer"});
    Json::Object answers;
    for (const model::NamedLevel& level : model::kLevels) {
        options.level = level.name;
        const Explained done = CO_TRY(co_await explain_at(client, endpoint, options));
        answers.emplace_back(level.name, done.answer);
        table.row({*options.level,
                   done.certified("region"),
                   millis_or_blank(done.waterfall.total_us),
                   millis_or_blank(done.waterfall.light_us),
                   done.certified("age_ms"),
                   {done.result(), done.waterfall.error ? Tone::kBad : Tone::kPlain}});
    }
    if (output.json) {
        co_return report(answers, "", output);
    }
    table.print(output);
    co_return Result<void>();
}

Task<Result<void>> explain_command(const AdminClient& client, const ExplainOptions& given,
                                   const Output& output) {
    ExplainOptions options = given;
    options.keyspace = CO_TRY(co_await keyspace_or_own(client, given.keyspace));
    const std::string endpoint = CO_TRY(co_await endpoint_in(client, options));
    if (options.all_levels) {
        co_return co_await compare_levels(client, endpoint, options, output);
    }
    const Explained done = CO_TRY(co_await explain_at(client, endpoint, options));
    if (!output.json) {
        print_waterfall(done.waterfall, output);
        output.out << "\n";
    }
    co_return report(done.answer, "The answer: " + done.result(), output);
}

Result<void> check_explain(const ExplainOptions& options) {
    if (options.keyspace && !directory::is_name(*options.keyspace)) {
        return fail(Errc::kInvalid, "--keyspace takes a name that distkv keyspace list shows");
    }
    const std::vector<ByteView> words(options.words.begin(), options.words.end());
    const resp::Command* const row = resp::command_table().row_for(words);
    if (options.all_levels &&
        (options.level || (row != nullptr && (row->flags & resp::flag::kReadonly) == 0))) {
        return fail(Errc::kInvalid,
                    "--all-levels runs the command at each level, so it takes no --level, "
                    "and only a command that reads, such as GET");
    }
    return {};
}

// ---- distkv requests

// The step to look at first.
std::string longest_step(const Waterfall& all) {
    const auto step = std::ranges::max_element(all.steps, {}, &admin::WaterfallStep::own_us);
    return step == all.steps.end() ? "" : shown(step->layer + ": " + step->decision);
}

void print_requests(const admin::RequestList& list, const Output& output) {
    Table table(
        {"id", "began", "kept", "where", "command", "keyspace", right("total ms"), "longest step"});
    for (const Waterfall& one : list.requests) {
        table.row({shown(one.id.substr(0, 8)),
                   shown(one.began),
                   shown(one.kept),
                   fmt::format("{} {}", shown(one.region), one.node),
                   {shown(one.command), one.error ? Tone::kBad : Tone::kPlain},
                   shown(one.keyspace),
                   millis_or_blank(one.total_us),
                   longest_step(one)});
    }
    table.print_or("No node keeps such a request.\n", output);
    if (!table.empty()) {
        output.out << "\ndistkv requests ID shows the waterfall of one.\n";
    }
    if (!list.unanswered.empty()) {
        output.out << "These nodes did not answer: " << shown(list.unanswered) << "\n";
    }
}

Task<Result<void>> show_requests(const AdminClient& client, const RequestsOptions& options,
                                 const Output& output) {
    admin::ListRequests wanted = options.list;
    wanted.kept = options.slow ? std::optional(admin::Kept::kSlow) : std::nullopt;
    const admin::RequestList list = CO_TRY(co_await client.ask(admin::kListRequests, wanted));
    co_return wanted.id&& list.requests.size() == 1
        ? show(list.requests.front(), print_waterfall, output)
        : show(list, print_requests, output);
}

}  // namespace

void add_explain_verbs(AdminVerbs& verbs) {
    auto& explain = verbs.no_family<ExplainOptions>(
        "The command really runs. Each line is a step: its layer, its own time, the part of that "
        "which light needs in fibre, its decision and the reason. Put -- before a command with a "
        "word that begins with a dash.",
        R"(Try:
  distkv explain --from asia-pac SET user:alice hello
  distkv explain --from asia-pac --all-levels GET user:alice)");
    verbs.add("explain", "Run a command, and show where its time goes", explain, explain_command)
        .required({"command", "WORD"}, explain.words, "A Redis command on keys")
        .option({"--from", "REGION"}, explain.from, "Ask a node of that region")
        .option({"--keyspace", "NAME"}, explain.keyspace, kKeyspaceHelp)
        .option({"--level", "LEVEL"}, explain.level, "The level of a read")
        .option({"--max-staleness", "DURATION"}, explain.max_staleness,
                "The bound of the level bounded (default 1s)")
        .option({"--write-level", "LEVEL"}, explain.write_level, "quorum or strong, for a write")
        .flag("--all-levels", explain.all_levels, "Compare a read at all levels")
        .check([&explain] { return check_explain(explain); });

    auto& requests = verbs.no_family<RequestsOptions>(
        "Each node keeps its latest slow, sampled and explained requests in memory, without their "
        "keys and values.",
        R"(Try:
  distkv requests --slow
  distkv requests 4bf92f35)");
    verbs.add("requests", "List slow and sampled requests", requests, show_requests)
        .option({"id", "ID"}, requests.list.id, "Show the waterfall of this one")
        .flag("--slow", requests.slow, "Only the slow ones")
        .option({"--limit", "N"}, requests.list.limit, "At most this many (default 20)");
}

}  // namespace distkv::cli
