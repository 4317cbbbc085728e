// `distkv orphans ...`: lists and resolves the writes that a failover has lost.
#include "admin/api/orphans.h"

#include "cli/admin/verbs.h"
#include "cli/text/format.h"

namespace distkv::cli {

namespace {

struct OrphansOptions {
    admin::ListOrphans list;
    bool only_open = false;
    admin::ResolveOrphans resolve;
};

std::string beginning_of(const std::optional<std::string>& whole, bool is_binary = false) {
    const std::string text = is_binary ? "(binary)" : shown(whole);
    std::size_t end = 32;
    while (end < text.size() && (static_cast<unsigned char>(text[end]) & 0xc0U) == 0x80U) {
        ++end;  // Within a character of UTF-8.
    }
    return end < text.size() ? text.substr(0, end) + "..." : text;
}

void print_orphans(const admin::OrphanList& list, const Output& output) {
    for (const std::string& keyspace : list.left_out) {
        output.out << fmt::format("The orphans of '{}' are left out: ask a node inside its pin.\n",
                                  shown(keyspace));
    }
    if (list.open + list.resolved == 0 && list.left_out.empty()) {
        output.out << "No orphans are listed. A lost region lists its own when it returns.\n";
        return;
    }
    Table table({"id", "keyspace", "key", "write", "time", "client", "acknowledged", "state",
                 "transaction"});
    for (const admin::OrphanInfo& one : list.orphans) {
        const std::string what =
            one.by ? shown(one.by) : beginning_of(one.value, one.value_base64.has_value());
        table.row({shown(one.id), shown(one.keyspace),
                   beginning_of(one.key, one.key_base64.has_value()), shown(one.write) + " " + what,
                   shown(one.time), beginning_of(one.client), shown(one.acknowledged),
                   Cell(shown(one.state), one.state == "open" ? Tone::kWarn : Tone::kPlain),
                   one.part ? shown(one.transaction) + " " + shown(one.part) : "-"});
    }
    table.print_or("", output);
    output.out << fmt::format("{} open, {} resolved, {} shown.\n", list.open, list.resolved,
                              list.orphans.size());
}

void print_orphan(const admin::OrphanInfo& orphan, const Output& output) {
    const wire::Json all = to_json(orphan);
    for (const auto& [name, value] : *all.members()) {
        output.out << name << ": " << shown(value) << "\n";
    }
}

Task<Result<void>> orphans_list(const AdminClient& client, const OrphansOptions& options,
                                const Output& output) {
    admin::ListOrphans request = options.list;
    request.state = options.only_open ? admin::OrphanFilter::kOpen : admin::OrphanFilter::kAll;
    const admin::OrphanList list = CO_TRY(co_await client.ask(admin::kListOrphans, request));
    co_return show(list, print_orphans, output);
}

Task<Result<void>> orphans_show(const AdminClient& client, const admin::ListOrphans& request,
                                const Output& output) {
    const admin::OrphanList list = CO_TRY(co_await client.ask(admin::kListOrphans, request));
    if (list.orphans.empty()) {
        co_return fail(Errc::kNotFound, "no orphan has that id; distkv orphans list shows the ids");
    }
    co_return show(list.orphans.front(), print_orphan, output);
}

Task<Result<void>> orphans_resolve(const AdminClient& client, const admin::ResolveOrphans& given,
                                   const Output& output) {
    admin::ResolveOrphans request = given;
    admin::ResolvedOrphans all;
    do {
        const admin::ResolvedOrphans some =
            CO_TRY(co_await client.ask(admin::kResolveOrphans, request));
        all.applied += some.applied;
        all.discarded += some.discarded;
        all.open += some.open;
        request.from = some.next.value_or(0);
    } while (request.from > 0);
    CO_TRY(report(
        wire::Json::Object{
            {"applied", all.applied}, {"discarded", all.discarded}, {"open", all.open}},
        fmt::format("{} applied, {} discarded, {} left open.", all.applied, all.discarded,
                    all.open),
        output));
    if (all.open > 0 && !output.json) {
        output.out << (request.rule ? "distkv orphans show ID says why.\n"
                                    : "Name a rule with --rule.\n");
    }
    co_return Result<void>();
}

}  // namespace

void add_orphans_verbs(AdminVerbs& verbs) {
    auto& options = verbs.family<OrphansOptions>(
        "orphans", "List and resolve the writes that a failover has lost",
        "A region that returns after a failover lists the writes that its successor never "
        "received. The keyspace's rule applies or discards them; the rest waits for review.",
        R"(Try:
  distkv orphans list --open
  distkv orphans show 3f9a1c0b7d2e4a65c810
  distkv orphans resolve --keyspace shop --rule sum
  distkv orphans resolve 3f9a1c0b7d2e4a65c810 --rule discard)");
    admin::ResolveOrphans& resolve = options.resolve;
    verbs.add("list", "List orphans, with key, value, time and client", options, orphans_list)
        .option({"--keyspace", "NAME"}, options.list.keyspace, "Only those of this keyspace")
        .option({"--transaction", "ATTEMPT"}, options.list.transaction, "Only its parts")
        .option({"--limit", "N"}, options.list.limit, "At most this many (default 1000)")
        .flag("--open", options.only_open, "Only those that are not resolved")
        .help(
            "An orphan is a write that a failover has lost. It is listed once its old home has "
            "returned.",
            {"--open", "--keyspace shop --limit 20"});
    verbs.add("show", "Show one orphan, with its whole value", options.list, orphans_show)
        .required({"id", "ID"}, options.list.id, "As the list shows it")
        .help("The list cuts long values short; this does not.", {"3f9a1c0b7d2e4a65c810"});
    verbs.add("resolve", "Apply orphans, or discard them", resolve, orphans_resolve)
        .option({"id", "ID"}, resolve.id, "One orphan")
        .option({"--keyspace", "NAME"}, resolve.keyspace, "All open ones of this keyspace")
        .option(
            {"--rule", "RULE"}, resolve.rule,
            "newest, first-write, sum, minimum, union, saga or discard (default: the keyspace's)")
        .check([&resolve] {
            return resolve.id.has_value() != resolve.keyspace.has_value()
                       ? Result<void>()
                       : fail(Errc::kInvalid,
                              "give either the id of one orphan or --keyspace NAME");
        })
        .help("The rule says how the lost write is merged with what the key holds now.",
              {"--keyspace shop --rule sum", "3f9a1c0b7d2e4a65c810 --rule discard"});
}

}  // namespace distkv::cli
