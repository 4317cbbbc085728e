// `distkv view ...` and `distkv index ...`.

#include "admin/api/views.h"
#include "cli/admin/verbs.h"
#include "cli/text/format.h"
#include "cli/text/progress.h"

namespace distkv::cli {

using admin::ViewInfo;
using admin::ViewProgress;
using admin::ViewStage;

namespace {

struct ViewOptions {
    bool is_index = false;
    admin::ViewDefinition definition;
    std::optional<std::string> from;
    bool returns_at_once = false;
};

std::string stage_text(const ViewProgress& progress) {
    return progress.state == ViewStage::kBuilding
               ? fmt::format("building, {}%", progress.scanned_percent)
               : shown(progress.state);
}

void print_views(const admin::ViewList& list, const Output& output) {
    Table table({"name", "from", "match", "by", "state", "position", right("lag")});
    std::string troubles;
    for (const auto& [view, progress, rebuild] : list.views) {
        const std::string by = view.function ? fmt::format("{} ({})", *view.function,
                                                           shown(progress.code).substr(0, 8))
                               : view.field  ? "field " + *view.field
                                             : "value";
        table.row({shown(view.name),
                   shown(view.from),
                   shown(view.match),
                   printable(by),
                   {stage_text(progress) + (rebuild ? "; rebuild: " + stage_text(*rebuild) : ""),
                    progress.trouble ? Tone::kWarn : Tone::kPlain},
                   shown(progress.mark),
                   progress.lag_ms ? short_text(std::chrono::milliseconds(*progress.lag_ms)) : ""});
        if (progress.trouble) {
            troubles += fmt::format("\n{}: {}\n", shown(view.name), shown(progress.trouble));
        }
        if (rebuild && rebuild->trouble) {
            troubles +=
                fmt::format("\nThe rebuild of {}: {}\n", shown(view.name), shown(rebuild->trouble));
        }
    }
    table.print_or("There are none.\n", output);
    output.out << troubles;
}

Task<Result<void>> list_views(const AdminClient& client, const ViewOptions& options,
                              const Output& output) {
    admin::ViewList list = CO_TRY(co_await client.ask(admin::kListViews));
    std::erase_if(list.views, [&options](const ViewInfo& one) {
        return options.is_index && one.definition.function;
    });
    co_return show(list, print_views, output);
}

// Waits until the view is built. The cluster builds it by itself, so it does no harm if this wait
// is interrupted.
Task<Result<void>> await_built(const AdminClient& client, const ViewOptions& options,
                               const Output& output) {
    const std::string& name = options.definition.name;
    const MonoTime began = client.world().mono_now();
    std::optional<Progress> bar(std::in_place, output, "percent scanned", 100);
    for (;; co_await client.world().sleep_for(std::chrono::milliseconds(100))) {
        const ViewInfo info = CO_TRY(co_await client.ask(admin::kDescribeView, {name}));
        const ViewProgress& latest = info.rebuild ? *info.rebuild : info.progress;
        const bool is_done = !info.rebuild && latest.state == ViewStage::kFollowing;
        if (is_done || options.returns_at_once) {
            bar.reset();
            co_return report(
                admin::to_json(info),
                is_done
                    ? fmt::format("'{}' is built, and follows '{}'.", name, info.definition.from)
                    : fmt::format("'{}' is being built; see `distkv view list`.", name),
                output);
        }
        if (latest.state == ViewStage::kStopped) {
            co_return fail(Errc::kInvalid,
                           "the build of '{0}' has stopped: {1}; mend that, and run "
                           "`distkv view rebuild {0}`",
                           name, shown(latest.trouble));
        }
        bar->show(latest.scanned_percent, client.world().mono_now() - began);
    }
}

Task<Result<void>> create_view(const AdminClient& client, const ViewOptions& options,
                               const Output& output) {
    admin::ViewDefinition definition = options.definition;
    definition.from = CO_TRY(co_await keyspace_or_own(client, options.from));
    static_cast<void>(CO_TRY(co_await client.ask(admin::kCreateView, definition)));
    co_return co_await await_built(client, options, output);
}

Task<Result<void>> rebuild_view(const AdminClient& client, const ViewOptions& options,
                                const Output& output) {
    static_cast<void>(CO_TRY(co_await client.ask(admin::kRebuildView, {options.definition.name})));
    co_return co_await await_built(client, options, output);
}

Task<Result<void>> drop_view(const AdminClient& client, const ViewOptions& options,
                             const Output& output) {
    const std::string& name = options.definition.name;
    const admin::Changed done = CO_TRY(co_await client.ask(admin::kDropView, {name}));
    co_return report(admin::to_json(done), fmt::format("Dropped '{}'.", name), output);
}

void add_shared_view_verbs(AdminVerbs& verbs, ViewOptions& options, Verb create) {
    admin::ViewDefinition& view = options.definition;
    const auto add_name = [&view](Verb verb) {
        return verb.required({"name", "NAME"}, view.name, "Its name, which is that of a keyspace");
    };
    const auto add_no_wait = [&options](Verb verb) {
        verb.flag("--no-wait", options.returns_at_once, "Return before it is built");
    };
    add_no_wait(
        add_name(create)
            .option({"--from", "KEYSPACE"}, options.from,
                    "The source, which needs a journal (default: the user's own, or `default`)")
            .option({"--match", "PATTERN"}, view.match, "Only the keys that fit, as in SCAN")
            .option({"--partitions", "N"}, view.partitions, "A power of two (default 4)"));
    const std::string_view name = options.is_index ? "by_age" : "totals";
    verbs.add("list", "Show how far each has come, and its lag", options, list_views)
        .help(
            "Each has all changes of its source up to its position. If one has stopped, the "
            "reason follows the table.",
            {"", "--json"});
    add_no_wait(add_name(
        verbs.add("rebuild", "Build it anew, while the old one serves", options, rebuild_view)
            .help("A view gets its library as it is now. The new one takes the name once it is "
                  "ahead. A rebuild that is under way ends.",
                  {name})));
    add_name(verbs.add("drop", "Drop it; its source stays as it is", options, drop_view)
                 .help("It asks nothing, since you can create it again.", {name}));
}

}  // namespace

void add_view_verbs(AdminVerbs& verbs) {
    auto& options = verbs.family<ViewOptions>(
        "view", "Keep the folds of event streams up to date",
        "A view is a read-only keyspace that the events of its source fill, each exactly once. A "
        "route names the keys that an event changes, and a reducer makes their next values. Both "
        "are functions of FUNCTION LOAD. A view keeps their code until you rebuild it. The list "
        "has the indexes too.",
        R"(Try:
  distkv view create balances --from bank --match 'acct:*' --function balance
  distkv view create totals --from bank --function total --route by_type
  distkv view list
  distkv view rebuild totals)");
    add_shared_view_verbs(
        verbs, options,
        verbs.add("create", "Build a view, and keep it up to date", options, create_view)
            .required({"--function", "REDUCER"}, options.definition.function,
                      "Takes the value of a key and an event, and returns the next value")
            .option({"--route", "FUNCTION"}, options.definition.route,
                    "Returns the keys for an event (default: the key of its stream)")
            .help("It folds the events that the streams have, and then follows the journal. "
                  "Clients read the view once it is built.",
                  {"balances --from bank --match 'acct:*' --function balance",
                   "totals --from bank --function total --route by_type"}));
}

void add_index_verbs(AdminVerbs& verbs) {
    auto& options = verbs.family<ViewOptions>(
        "index", "Find keys by the value of a field",
        "An index sorts the keys of a keyspace by their terms: the values of a field, or of "
        "strings. It follows the journal, so writes do not wait for it, and it lags a little.",
        R"(Try:
  distkv index create by_age --from shop --match 'user:*' --field age
  distkv index query by_age --keyspace shop --min 18 --max 65
  distkv index list)");
    options.is_index = true;
    add_shared_view_verbs(
        verbs, options,
        verbs.add("create", "Build an index, and keep it up to date", options, create_view)
            .option({"--field", "FIELD"}, options.definition.field,
                    "Index this field of hashes (default: the values of strings)")
            .flag("--text", options.definition.text, "Sort numbers as texts, so that 007 is not 7")
            .help("It reads the keys that there are, and then follows the journal.",
                  {"by_age --from shop --match 'user:*' --field age"}));
    add_index_query_verb(verbs);
}

}  // namespace distkv::cli
