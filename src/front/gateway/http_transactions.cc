#include "gateway/http_transactions.h"

#include "http/caller.h"
#include "http/problem.h"

namespace distkv::gateway {

using http::HttpReply;
using http::HttpTurn;
using http::Problem;
using wire::RespValue;

namespace schema {

struct OpenTransaction {
    std::string id;
    std::int64_t idle_timeout_ms = HttpTransactions::kIdleMax / 1ms;
    Fields fields() {
        return {{"id", id, "It holds only at this node, and for this user."},
                {"idle_timeout_ms", idle_timeout_ms, "So long may it wait for a request."}};
    }
};

}  // namespace schema

namespace {

Result<CommandBatch> begin_command(const wire::HttpTarget& target) {
    const ByteView isolation = target.find("isolation").value_or("serializable");
    if (isolation != "serializable" && isolation != "snapshot") {
        return fail(Errc::kInvalid, "isolation must be serializable or snapshot");
    }
    std::vector<Bytes> words{"BEGIN", Bytes(isolation)};
    if (TRY(http::http_flag(target, "read_only"))) {
        words.emplace_back("READONLY");
    }
    return CommandBatch{.commands = {std::move(words)}};
}

// Makes the first error the answer: it has ended the transaction.
BatchAnswer unless_failed(BatchAnswer answer) {
    return [answer = std::move(answer)](const CommandBatch& batch,
                                        const std::vector<RespValue>& replies) {
        const auto failed = std::ranges::find(replies, RespValue::Kind::kError, &RespValue::kind);
        return failed == replies.end() ? answer(batch, replies) : command_problem(failed->text);
    };
}

BatchAnswer unless_failed(HttpReply reply) {
    return unless_failed([reply = std::move(reply)](const auto&, const auto&) { return reply; });
}

Result<BatchRun> next_in_transaction(const HttpTurn& turn, ByteView command) {
    if (!command.empty()) {
        return BatchRun{{.commands = {{Bytes(command)}}}, unless_failed(HttpReply{.status = 204})};
    }
    CommandBatch batch = TRY(commands_in(turn));
    if (batch.is_atomic) {
        return fail(Errc::kInvalid, "all of a transaction is atomic; leave that member out");
    }
    return BatchRun{std::move(batch), unless_failed(batch_answer)};
}

}  // namespace

// One request's hold on a transaction. It ends the transaction, unless the request succeeds.
class HttpTransactions::Use {
public:
    Use(Table& table, Table::iterator at) : table_(table), at_(at) { open().lapses.reset(); }
    ~Use() {
        if (!open().lapses) {
            table_.erase(at_);
        }
    }
    Use(const Use&) = delete;
    Use& operator=(const Use&) = delete;

    Open& open() { return at_->second; }

private:
    Table& table_;
    Table::iterator at_;
};

HttpTransactions::HttpTransactions(resp::RespService& service, AddressOf address_of)
    : service_(service), address_of_(std::move(address_of)), ending_(service.world().scheduler()) {}

// Returns how the ids of this reactor begin.
std::string HttpTransactions::id_prefix() const {
    World& world = service_.world();
    return fmt::format("{}-{}-", world.node().value, world.reactor().value);
}

// The world's random numbers can be predicted. Their digest under the cluster's key cannot.
std::string HttpTransactions::new_id() {
    const std::string drawn = fmt::format("txn {}{}", id_prefix(), service_.world().rng().next());
    return id_prefix() +
           base::hex(service_.cluster().signer().digest(access::Purpose::kInternal, drawn));
}

Result<void> HttpTransactions::check_room(const service::Login& login) const {
    const auto own = static_cast<std::size_t>(std::ranges::count_if(
        open_, [&login](const auto& each) { return &each.second.login.user() == &login.user(); }));
    if (own < kOpenOfUserMax && open_.size() < kOpenMax) {
        return {};
    }
    service_.users().overloads.add(1);
    return fail(Errc::kRetry,
                "overloaded: a node keeps {} open transactions, and {} of one "
                "user; commit or roll back some",
                kOpenMax, kOpenOfUserMax);
}

Task<http::OrProblem<HttpReply>> HttpTransactions::begin(const HttpTurn& turn) {
    auto context = CO_TRY(http::http_context(service_, turn, turn.target.segments[2], {}));
    const service::Login& login = turn.caller->login();
    const Result<void> room = check_room(login);
    CommandBatch batch = CO_TRY(begin_command(turn.target));
    CO_TRY(room);
    const std::string id = new_id();
    const auto [at, is_new] = open_.try_emplace(
        id, Open{login.again(), login.rights_version(), context.keyspace_name, context.keyspace});
    CHECK(is_new);
    Use use(open_, at);
    HttpReply begun = http::http_json(http::to_json(schema::OpenTransaction{id}));
    begun.status = 201;
    BatchRun first{std::move(batch), unless_failed(std::move(begun))};
    co_return co_await run(turn, context, use, std::move(first));
}

// Another user's transaction looks like one that has ended.
http::OrProblem<HttpTransactions::Table::iterator> HttpTransactions::find(const HttpTurn& turn) {
    const ByteView id = turn.target.segments[3];
    NodeId node;
    const bool names_node =
        ByteView(std::from_chars(id.begin(), id.end(), node.value).ptr, id.end()).starts_with('-');
    const auto address =
        names_node && !id.starts_with(id_prefix()) ? address_of_(node) : std::nullopt;
    if (address) {
        return std::unexpected(http::http_problem(
            Problem::kWrongNode,
            fmt::format("the transaction began at node {}; send its requests {}", node.value,
                        address->empty() ? "there" : "to " + *address)));
    }
    const auto found = open_.find(id);
    if (found == open_.end() || &found->second.login.user() != &turn.caller->login().user() ||
        found->second.keyspace != turn.target.segments[2]) {
        return std::unexpected(
            http::http_problem(Problem::kNoSuchTransaction,
                               "this user has no open transaction with that id in this keyspace"));
    }
    if (!found->second.lapses) {
        return std::unexpected(http::http_problem(Problem::kTransactionBusy,
                                                  "wait for the answer to its last request"));
    }
    return found;
}

Task<http::OrProblem<HttpReply>> HttpTransactions::resume(const HttpTurn& turn, ByteView command) {
    if (auto refusal = turn.caller->check_command(turn.target.segments[2], {})) {
        co_return *std::move(refusal);
    }
    Use use(open_, CO_TRY(find(turn)));
    if (const auto same = use.open().login.check_same(use.open().rights_version); !same) {
        co_return command_problem(same.error().detail);
    }
    auto context = CO_TRY(http::http_context(service_, turn, use.open().keyspace, {}));
    if (context.keyspace != use.open().keyspace_id) {
        co_return http::http_problem(Problem::kNoSuchTransaction,
                                     "another keyspace has that name now; begin again");
    }
    BatchRun next = CO_TRY(next_in_transaction(turn, command));
    co_return co_await run(turn, context, use, std::move(next));
}

Task<HttpReply> HttpTransactions::run(const HttpTurn& turn, http::HttpContext& context, Use& use,
                                      BatchRun batch) {
    Open& open = use.open();
    // The transaction's own session is joined with the client's token. A commit accepts a key that
    // is older than what was read, so only that session reveals that a failover has lost the
    // version read, and the client cannot be trusted to send the right token.
    *context.session = service_.cluster().losses().join(open.session, *context.session);
    context.seen = context.session->seen;
    batch.open = &open.snapshot;
    HttpReply reply = co_await run_batch(service_, turn, context, std::move(batch));
    if (reply.status >= 300 || !open.snapshot) {
        co_return reply;
    }
    if (const Result<void> held = open.login.hold(open.snapshot->snapshot->bytes()); !held) {
        co_return http::http_problem(held.error(), false);
    }
    open.session = *context.session;
    open.lapses = service_.world().mono_now() + kIdleMax;
    if (ending_.size() == 0) {
        ending_.spawn("end_idle_transactions", end_idle_ones());
    }
    co_return reply;
}

Task<void> HttpTransactions::end_idle_ones() {
    while (!open_.empty()) {
        co_await service_.world().sleep_for(std::chrono::seconds(1));
        const MonoTime now = service_.world().mono_now();
        lapsed_ += std::erase_if(open_, [now](const auto& each) {
            return each.second.lapses && *each.second.lapses <= now;
        });
    }
}

void HttpTransactions::write_metrics(metrics::MetricsText& text) const {
    text.one("distkv_txn_http_open", metrics::Kind::kGauge,
             "Interactive transactions that are open over HTTP.", open_.size());
    text.one("distkv_txn_http_lapsed_total", metrics::Kind::kCounter,
             "Interactive transactions over HTTP that were idle for too long.", lapsed_);
}

std::vector<http::HttpRoute> HttpTransactions::routes() {
    using enum http::Permission;
    using http::HttpRoute;
    using http::kContextHeaders;
    using http::parameters;
    const auto resumes = [this](ByteView command) {
        return [this, command](const HttpTurn& turn) { return or_problem(resume(turn, command)); };
    };
    constexpr ByteView kSession = "X-DistKV-Session";
    return {whole_transaction_route(service_),
            HttpRoute({"beginTransaction", "POST", "/v1/txn/{keyspace}/begin", kUser,
                       "Begins an interactive transaction; ?isolation=snapshot, ?read_only=true."},
                      {parameters({"isolation read_only", kContextHeaders})},
                      {{201, {http::schema_of<schema::OpenTransaction>}, kSession}},
                      [this](const HttpTurn& turn) { return or_problem(begin(turn)); }),
            HttpRoute({"runInTransaction", "POST", "/v1/txn/{keyspace}/{txn}", kUser,
                       "Runs commands in an open transaction.", R"({"command":["GET","alice"]})",
                       CommandBatch::kBodyBytesMax},
                      {parameters({kContextHeaders}), http::schema_of<schema::CommandRequest>},
                      {{200, {http::schema_of<schema::CommandAnswer>}, kSession}}, resumes("")),
            HttpRoute({"commitTransaction", "POST", "/v1/txn/{keyspace}/{txn}/commit", kUser,
                       "Commits a transaction, unless it is in conflict (409)."},
                      {parameters({"write_level", kContextHeaders})}, {{204, {}, kSession}},
                      resumes("COMMIT")),
            HttpRoute({"rollBackTransaction", "POST", "/v1/txn/{keyspace}/{txn}/rollback", kUser,
                       "Discards a transaction."},
                      {parameters({kContextHeaders})}, {{204, {}, kSession}}, resumes("ROLLBACK"))};
}

}  // namespace distkv::gateway
