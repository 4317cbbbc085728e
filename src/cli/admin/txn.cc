// `distkv txn ...`: tells who holds locks, and who waits for them.

#include "admin/api/transactions.h"
#include "cli/admin/verbs.h"
#include "cli/text/format.h"

namespace distkv::cli {

using admin::TransactionInfo;
using admin::TransactionList;
using admin::TransactionPart;

namespace {

std::string held_key_text(const admin::HeldKey& held) {
    return held.key ? shown(held.key) : "base64:" + shown(held.key_base64);
}

std::string age_text(const TransactionInfo& one) {
    return short_text(std::chrono::milliseconds(one.age_ms));
}

// Names the key with most waiters: "stock and 2 more".
std::string held_keys_text(const TransactionInfo& one) {
    const admin::HeldKey* hottest = nullptr;
    std::uint64_t count = 0;
    for (const TransactionPart& part : one.partitions) {
        count += part.key_count;
        if (!part.keys.empty() && (hottest == nullptr || part.keys[0].waiters > hottest->waiters)) {
            hottest = part.keys.data();
        }
    }
    if (hottest == nullptr) {
        return count == 0 ? "-" : counted(count, "key");
    }
    return held_key_text(*hottest) + (count > 1 ? fmt::format(" and {} more", count - 1) : "");
}

std::string who_is_silent(const TransactionList& list) {
    return list.unanswered.empty()
               ? ""
               : fmt::format("No answer from node{} {}: the partitions led there are missing.",
                             list.unanswered.size() > 1 ? "s" : "", shown(list.unanswered));
}

void print_what_is_missing(const TransactionList& list, const Output& output) {
    if (list.truncated) {
        output.out << "More is under way; raise --limit, or choose a --keyspace.\n";
    }
    if (!list.unanswered.empty()) {
        output.out << output.paint(who_is_silent(list), Tone::kWarn) << "\n";
    }
}

void print_transactions(const TransactionList& list, const Output& output) {
    Table table({"attempt", "keyspace", right("coordinator"), right("age"), "state",
                 right("partitions"), "holds", right("waiters"), "waits for"});
    for (const TransactionInfo& one : list.transactions) {
        std::string waits_for = "-";
        for (const TransactionPart& part : one.partitions) {
            waits_for = part.waits_for.value_or(waits_for);
        }
        table.row({shown(one.attempt), shown(one.keyspace), shown(one.driver), age_text(one),
                   shown(one.state), grouped(one.partitions.size()), held_keys_text(one),
                   Cell(grouped(one.waiters), one.waiters > 0 ? Tone::kWarn : Tone::kPlain),
                   shown(waits_for)});
    }
    table.print_or(list.truncated ? "" : "No transaction is under way.\n", output);
    print_what_is_missing(list, output);
}

void print_transaction(const TransactionList& list, const Output& output) {
    const TransactionInfo& one = list.transactions.front();
    output.out << fmt::format("Node {} began it {} ago in keyspace {}. It is {}, and has {}.\n",
                              shown(one.driver), age_text(one), shown(one.keyspace),
                              shown(one.state), counted(one.waiters, "waiter"));
    for (const TransactionPart& part : one.partitions) {
        output.out << fmt::format("Partition {} on node {}: {}, holds {}{}\n",
                                  shown(part.partition), shown(part.leader), shown(part.state),
                                  counted(part.key_count, "key"),
                                  part.waits_for ? ", waits for " + shown(part.waits_for) : "");
        for (const admin::HeldKey& held : part.keys) {
            output.out << "  " << held_key_text(held)
                       << (held.waiters > 0 ? "  (" + counted(held.waiters, "waiter") + ")" : "")
                       << "\n";
        }
    }
    print_what_is_missing(list, output);
}

Task<Result<void>> txn_show(const AdminClient& client, const admin::ListTransactions& request,
                            const Output& output) {
    const TransactionList list = CO_TRY(co_await client.ask(admin::kListTransactions, request));
    if (list.transactions.empty()) {
        co_return fail(Errc::kNotFound,
                       "no transaction under way has that attempt; most end within a second, "
                       "and distkv txn list shows the present ones" +
                           (list.unanswered.empty() ? "" : ". " + who_is_silent(list)));
    }
    co_return show(list, print_transaction, output);
}

}  // namespace

void add_txn_verbs(AdminVerbs& verbs) {
    auto& options = verbs.family<admin::ListTransactions>(
        "txn", "Show which transactions hold keys, and who waits",
        "A transaction over several partitions locks its keys until it has committed. Other "
        "requests wait for these keys meanwhile.",
        R"(Try:
  distkv txn list
  distkv txn show 1-1-7365182054400000000)");
    verbs
        .add("list", "List the transactions under way",
             showing(admin::kListTransactions, print_transactions, &options))
        .option({"--keyspace", "NAME"}, options.keyspace, "Only those of this keyspace")
        .option({"--limit", "N"}, options.limit, "At most this many (default 100)")
        .help("Those with most waiters come first, then the oldest.",
              {"", "--keyspace shop --limit 10"});
    verbs.add("show", "Show one transaction, with its partitions and keys", options, txn_show)
        .required({"attempt", "ATTEMPT"}, options.attempt, "As the list shows it")
        .option({"--keyspace", "NAME"}, options.keyspace,
                "Its keyspace; needed if you may not manage all")
        .help("A request that begins again does so as a new attempt.", {"1-1-7365182054400000000"});
}

}  // namespace distkv::cli
