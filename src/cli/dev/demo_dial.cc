// `distkv demo dial`: reads one key from afar at every level, while the home writes it.

#include "admin/api/cluster.h"
#include "admin/api/keyspaces.h"
#include "cli/admin/verbs.h"
#include "cli/dev/faults.h"
#include "cli/resp_link.h"
#include "cli/text/format.h"
#include "world/scope.h"

namespace distkv::cli {

using wire::RespValue;

namespace {

constexpr const char* kDialKey = "distkv:demo:dial";
constexpr const char* kFarRegion = "asia-pac";
constexpr Duration kDialPatience = 3s;
constexpr Duration kCutNoticedAfter = 3s;
constexpr std::size_t kDialReads = 5;  // The table shows the one of median latency.

struct DialRow {
    std::string asked;
    std::optional<std::string> reached = {};  // nullopt: there was no answer.
    std::optional<std::string> region = {};
    std::optional<std::int64_t> latency_us = {};
    std::optional<std::int64_t> age_ms = {};
    std::optional<std::int64_t> behind = {};  // Writes that were acknowledged, and are not shown.
    admin::Fields fields() {
        return {{"asked", asked},           {"reached", reached}, {"region", region},
                {"latency_us", latency_us}, {"age_ms", age_ms},   {"behind", behind}};
    }
};

struct DialTables {
    std::vector<DialRow> connected;
    std::vector<DialRow> cut;
    admin::Fields fields() { return {{"connected", connected}, {"cut", cut}}; }
};

void print_dial(const std::vector<DialRow>& rows, const Output& output) {
    Table table({"asked for", "reached", "answered by", right("latency"), right("age at most"),
                 right("writes behind")});
    for (const DialRow& row : rows) {
        if (!row.reached) {
            table.row({row.asked, "no answer", "", "", "", ""});
            continue;
        }
        table.row({row.asked, shown(row.reached), shown(row.region),
                   fmt::format("{:.2f} ms", static_cast<double>(row.latency_us.value_or(0)) / 1000),
                   row.age_ms ? fmt::format("{} ms", *row.age_ms) : "unknown", shown(row.behind)});
    }
    if (!output.json) {
        table.print(output);
        output.out << '\n';
    }
}

class DialDemo {
public:
    DialDemo(const AdminClient& client, const Output& output) : client_(client), output_(output) {}

    Task<Result<void>> run() {
        CO_TRY(co_await find_nodes());
        RespLink writer = CO_TRY(co_await RespLink::open(world_, home_address_, login_, output_));
        CO_TRY(co_await write(writer));
        world::Scope writing(world_.scheduler());
        writing.spawn("writer", keep_writing(writer));
        say(fmt::format("A client in {} keeps raising the counter {}. Others read it in {}.",
                        printable(home_), kDialKey, kFarRegion));
        co_await world_.sleep_for(500ms);
        DialTables tables;
        tables.connected = co_await read_at_all_levels();
        print_dial(tables.connected, output_);

        say(fmt::format("Now {} is cut off. If you stop here, `distkv planet heal` ends that.",
                        kFarRegion));
        Fault fault{"cut", {kFarRegion}};
        static_cast<void>(CO_TRY(co_await client_.ask(kInjectFault, fault)));
        co_await world_.sleep_for(kCutNoticedAfter);
        tables.cut = co_await read_at_all_levels();
        print_dial(tables.cut, output_);
        fault.fault = "heal";
        static_cast<void>(CO_TRY(co_await client_.ask(kInjectFault, fault)));

        is_over_ = true;
        co_await writing.join();
        CO_TRY(written_);
        CommandWords remove{"DEL", kDialKey};
        static_cast<void>(CO_TRY(co_await writer.ask(std::move(remove))));
        co_return report(admin::to_json(tables),
                         "The links are healed, and the counter is deleted.", output_);
    }

private:
    Task<Result<void>> find_nodes() {
        const FaultList active = CO_TRY(co_await client_.ask(kListFaults));
        const auto listed = CO_TRY(co_await client_.ask(admin::kListKeyspaces));
        const auto cluster = CO_TRY(co_await client_.ask(admin::kClusterStatus));
        for (const admin::KeyspaceInfo& keyspace : listed.keyspaces) {
            home_ = keyspace.name == "default" ? keyspace.home.value_or("") : home_;
        }
        for (const admin::NodeInfo& node : cluster.nodes) {
            if (node.region == home_ || node.region == kFarRegion) {
                (node.region == home_ ? home_address_ : far_address_) = address_of(node.resp);
            }
        }
        if (!active.faults.empty()) {
            co_return fail(Errc::kInvalid,
                           "the planet has faults; end them with `distkv planet heal`");
        }
        if (home_address_.empty() || far_address_.empty()) {
            co_return fail(Errc::kInvalid,
                           "the demo needs the region asia-pac, and the home of the keyspace "
                           "'default' in another one; a new `distkv dev` has both");
        }
        co_return Result<void>();
    }

    Task<Result<void>> write(RespLink& link) {
        CommandWords words{"SET", kDialKey, std::to_string(count_ + 1)};
        const RespValue reply = CO_TRY(co_await link.ask(std::move(words)));
        if (reply.kind == RespValue::Kind::kError) {
            co_return fail(Errc::kRetry, "the writer got " + printable(reply.text));
        }
        ++count_;
        co_return Result<void>();
    }

    Task<void> keep_writing(RespLink& link) {
        for (; written_ && !is_over_; co_await world_.sleep_for(20ms)) {
            written_ = co_await write(link);
        }
    }

    Task<std::vector<DialRow>> read_at_all_levels() {
        const std::vector<CommandWords> levels = {
            {"strong"},        {"strong", "onpartition", "ap"},
            {"quorum"},        {"causal"},
            {"session"},       {"bounded", "50ms"},
            {"bounded", "1s"}, {"prefix"},
            {"eventual"},      {"none"}};
        std::vector<DialRow> rows(levels.size());
        world::Scope readers(world_.scheduler());
        for (std::size_t i = 0; i < levels.size(); ++i) {
            readers.spawn("reader", read_at(levels[i], rows[i]));
        }
        co_await readers.join();
        co_return rows;
    }

    Task<void> read_at(CommandWords words, DialRow& row) {
        row.asked = joined(words, " ");
        words.insert(words.begin(), "WITH");
        words.insert(words.end(), {"CERTIFICATE", "GET", kDialKey});
        Result<RespLink> link = co_await RespLink::open(world_, far_address_, login_, output_);
        std::vector<DialRow> reads(kDialReads, row);
        for (DialRow& each : reads) {
            co_await world_.sleep_for(1ms * world_.rng().between(20, 120));
            if (!link || !co_await read(*link, words, each)) {
                co_return;
            }
        }
        std::ranges::sort(reads, {}, &DialRow::latency_us);
        row = reads[kDialReads / 2];
    }

    Task<bool> read(RespLink& link, const CommandWords& words, DialRow& row) {
        const std::int64_t acknowledged = count_;
        const MonoTime began = world_.mono_now();
        if (!co_await link.send(words)) {
            co_return false;
        }
        const auto reply = (co_await link.next(kDialPatience)).value_or(std::nullopt);
        row.latency_us = (world_.mono_now() - began) / 1us;
        const auto said = [&](std::string_view name) {
            return reply && reply->items.size() == 2 ? member_of(reply->items[1], name) : nullptr;
        };
        const RespValue* const level = said("level");
        const RespValue* const region = said("region");
        const RespValue* const age = said("age_ms");
        if (level == nullptr || region == nullptr || age == nullptr) {
            co_return false;
        }
        row.reached = level->text;
        row.region = region->text;
        row.age_ms =
            age->kind == RespValue::Kind::kInteger ? std::optional(age->integer) : std::nullopt;
        const std::int64_t value = base::to_number<std::int64_t>(reply->items[0].text).value_or(0);
        row.behind = std::max<std::int64_t>(acknowledged - value, 0);
        co_return true;
    }

    void say(const std::string& line) const {
        (output_.json ? output_.err : output_.out) << line << "\n\n" << std::flush;
    }

    const AdminClient& client_;
    const Output& output_;
    World& world_ = client_.world();
    Login login_ = client_.login();
    std::string home_;
    std::string home_address_;
    std::string far_address_;
    std::int64_t count_ = 0;  // The last value that was acknowledged.
    Result<void> written_;
    bool is_over_ = false;
};

Task<Result<void>> demo_dial(const AdminClient& client, const Output& output) {
    DialDemo demo(client, output);
    co_return co_await demo.run();
}

}  // namespace

void add_demo_verbs(AdminVerbs& verbs) {
    verbs.family<std::monostate>("demo", "Show a feature at work on `distkv dev`",
                                 "Each demo runs for some seconds on the planet of `distkv dev`.",
                                 "Try:\n  distkv demo dial");
    verbs.add("dial", "Read one key at every consistency level", demo_dial)
        .help(
            "Reads a counter in Tokyo while the home raises it, and shows latency, age and who "
            "answered. Then it cuts Tokyo off for some seconds, and does the same again.",
            {"", "--json"});
}

}  // namespace distkv::cli
