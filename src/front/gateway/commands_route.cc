#include "gateway/commands_route.h"

#include "commands/words.h"
#include "http/caller.h"
#include "http/guards.h"
#include "http/problem.h"
#include "resp/rights.h"
#include "resp/session.h"
#include "world/deadline.h"

namespace distkv::gateway {

using http::HttpReply;
using http::HttpTurn;

namespace {

// A reply this short is never dropped: that would save little memory, and it may confirm a change.
constexpr std::size_t kKeptReplyBytes = 512;
// For all replies of a request together. The largest value fits.
constexpr wire::RespReplyDecoder::Limits kBatchReplyLimits{
    .reply_bytes_max = base::limits::kRespBulkBytesMax,
    .depth_max = base::limits::kRespReplyDepthMax - 1};
// A command whose budget runs out knows whether it had an effect. It gets this long to say so.
constexpr Duration kLastReplyWithin = std::chrono::milliseconds(100);

// Refuses a command that does not exist, or only changes its connection, which ends with the
// request. The session checks all else.
Result<const resp::Command*> row_in_a_request(const std::vector<Bytes>& command) {
    const std::vector<ByteView> words(command.begin(), command.end());
    const auto& table = resp::command_table();
    const resp::Command* const row = table.row_for(words);
    if (row == nullptr) {
        const bool is_subcommand = table.row_for({words.data(), 1}) != nullptr;
        return commands::unknown_command(words, is_subcommand, commands::Caller::kClient);
    }
    if (row->name == "ping" || row->name == "echo" || (row->flags & resp::flag::kAdmin) != 0) {
        return row;
    }
    const char* const instead =
        row->name.ends_with("subscribe") ? "subscribe over RESP"
        : row->name.ends_with("watch")   ? "compare and write in a script, with EVAL"
        : row->group == "transactions"   ? R"(send the commands with "atomic":true, or use /v1/txn)"
        : row->group == "connection"
            ? "the path names the keyspace, and headers give the user, region, session and level"
            : nullptr;
    if (instead == nullptr) {
        return row;
    }
    return fail(Errc::kInvalid, "{} needs a connection, which a request does not have; {}",
                commands::upper_case(command.front()), instead);
}

const resp::Command* row_of_words(const std::vector<Bytes>& command) {
    return resp::command_table().row_for(std::vector<ByteView>(command.begin(), command.end()));
}

struct RepliesSize {
    std::size_t values = 0;
    std::size_t text_bytes = 0;

    void add(const wire::RespValue& reply) {
        ++values;
        text_bytes += reply.text.size();
        for (const wire::RespValue& item : reply.items) {
            add(item);
        }
    }
    [[nodiscard]] std::size_t memory() const {
        return text_bytes + (values * sizeof(wire::RespValue));
    }
};

// Plays a client that sends all commands at once, and leaves when it has all replies.
class BatchStream final : public world::Stream {
public:
    BatchStream(World& world, const CommandBatch& batch, const HttpTurn& turn)
        : batch_(batch),
          login_(turn.caller->login()),
          peer_(turn.peer),
          answered_(world.scheduler()),
          decoder_(kBatchReplyLimits) {
        commands_ = batch.is_atomic ? "MULTI\r\n" : "";
        for (const std::vector<Bytes>& each : batch.commands) {
            wire::append_resp_request(commands_, std::vector<ByteView>(each.begin(), each.end()));
        }
        if (batch.is_atomic) {
            wire::append_resp_request(commands_,
                                      std::vector<ByteView>(batch.exec.begin(), batch.exec.end()));
        }
    }

    // An earlier end of the stream would tell a blocking command that its client is gone.
    Task<Result<Bytes>> read(std::size_t bytes_max) override {
        while (sent_ == commands_.size() && !is_over_) {
            co_await answered_.wait();
        }
        Bytes piece = commands_.substr(sent_, bytes_max);
        sent_ += piece.size();
        co_return piece;
    }
    Task<Result<void>> write(Bytes bytes) override {
        is_too_long_ = is_too_long_ || !take(bytes);
        is_over_ = is_too_long_ || is_whole();
        answered_.wake_all();
        co_return is_too_long_ ? fail(Errc::kUnknown, "the replies are too long") : Result<void>();
    }
    Task<Result<void>> finish() override {
        is_over_ = true;
        co_return Result<void>();
    }
    [[nodiscard]] std::string peer() const override { return peer_; }

    [[nodiscard]] bool is_too_long() const { return is_too_long_; }
    [[nodiscard]] bool is_whole() const {
        return replies_.size() == batch_.commands.size() + (batch_.is_atomic ? 2 : 0);
    }
    [[nodiscard]] const std::vector<wire::RespValue>& replies() const { return replies_; }

private:
    // Returns false if the replies exceed kBatchReplyLimits.
    bool take(ByteView bytes) {
        decoder_.feed(bytes);
        received_ += bytes.size();
        while (received_ <= kBatchReplyLimits.reply_bytes_max &&
               kept_.values <= kBatchReplyLimits.items_max) {
            auto reply = decoder_.next();
            if (!reply || !*reply || is_whole()) {
                return reply.has_value();
            }
            keep(**std::move(reply));
        }
        return false;
    }

    // The RESP session applies the user's limits to each reply alone, but here all replies are held
    // until the last. Once together they exceed a limit, further long ones are replaced by errors.
    // In an atomic batch EXEC does that itself.
    void keep(wire::RespValue reply) {
        RepliesSize its;
        its.add(reply);
        if (!refusal_.empty() && its.memory() > kKeptReplyBytes && !batch_.is_atomic) {
            const resp::Command* const row = row_of_words(batch_.commands[replies_.size()]);
            if (row != nullptr && resp::may_lose_reply(*row)) {
                reply = {.kind = wire::RespValue::Kind::kError, .text = refusal_};
            }
        }
        kept_.add(replies_.emplace_back(std::move(reply)));
        if (!refusal_.empty() || is_whole()) {
            return;
        }
        if (const auto held = login_.hold(std::max(login_.held(), kept_.memory())); !held) {
            refusal_ = "TRYAGAIN " + held.error().detail;
        } else if (kept_.text_bytes > login_.reply_bytes_max()) {
            refusal_ = model::reply_too_large(login_.reply_bytes_max());
        }
    }

    const CommandBatch& batch_;
    service::Login& login_;
    std::string peer_;
    Bytes commands_;
    std::size_t sent_ = 0;
    bool is_over_ = false;
    world::Signal answered_;
    wire::RespReplyDecoder decoder_;
    std::size_t received_ = 0;
    bool is_too_long_ = false;
    std::vector<wire::RespValue> replies_;
    RepliesSize kept_;
    std::string refusal_;  // Empty while the kept replies are within the user's limits.
};

// What a request asks for, apart from its context.
struct BatchRequest {
    CommandBatch batch;
    service::Keyspace keyspace;
    service::Consistency consistency;
    bool wants_certificate = false;
    bool only_reads = true;
    bool may_block = false;
};

template <auto Flag>
bool has_command_flag(const std::vector<Bytes>& command) {
    const resp::Command* const row = row_of_words(command);
    return row != nullptr && (row->flags & Flag) != 0;
}

Result<BatchRequest> batch_request(resp::RespService& service, const HttpTurn& turn,
                                   http::HttpContext& context, CommandBatch batch) {
    BatchRequest request;
    request.batch = std::move(batch);
    request.only_reads =
        std::ranges::all_of(request.batch.commands, has_command_flag<resp::flag::kReadonly>);
    request.may_block =
        std::ranges::any_of(request.batch.commands, has_command_flag<resp::flag::kBlocking>);
    if (turn.request.method != "GET" && turn.request.method != "HEAD") {
        request.batch.guard_with(TRY(http::guard_words(turn.request.fields)));
    }
    request.keyspace = TRY(service.cluster().topology().find_keyspace(context.keyspace_name));
    const http::HttpView view =
        TRY(http::http_read_options(turn, service.world().wall_now(), context));
    request.consistency = view.consistency;
    request.consistency.level = context.level;
    request.wants_certificate = view.certificate;
    return request;
}

// Does what HELLO 3, SELECT, CONSISTENCY, REGION and SESSION would do.
void set_up_client(resp::Connection& client, const BatchRequest& request,
                   const http::HttpContext& context) {
    client.version = wire::RespVersion::k3;
    resp::enter_keyspace(client, request.keyspace);
    client.consistency = request.consistency;
    client.region = service::Region{.id = context.client.region};
    client.seen = context.seen;
    client.at_stake = *context.session;
}

// A node that stops must not wait for the timeouts of blocking commands.
Task<void> unblock_at_stop(World& world, std::function<void()> unblock) {
    while (!world.stopping()) {
        co_await world.stop_signal().wait();
    }
    unblock();
}

// A client that has gone must not take an element.
Task<void> unblock_at_hang_up(resp::OuterRequest& outer, http::HttpCaller& caller,
                              std::function<void()> unblock) {
    if (co_await caller.hangs_up()) {
        outer.has_hung_up = true;
        unblock();
    }
}

Task<Result<void>> until_empty(world::Scope& scope) {
    co_await scope.join();
    co_return Result<void>();
}

// Runs the session until it ends, is killed, or is far beyond its budget.
Task<void> run_session(resp::RespService& service, resp::RespSession& session,
                       resp::OuterRequest& outer, http::HttpCaller& caller, bool may_block) {
    const auto unblock = [&] {
        outer.blocks_until = service.world().mono_now();
        if (resp::Waiters::Waiter* const waiter = service.waiters().find(session.client().id)) {
            waiter->release(resp::Waiters::Waiter::Release::kAsTimeout);
        }
    };
    world::Scheduler& scheduler = service.world().scheduler();
    world::Scope watching(scheduler);
    watching.spawn("unblock_at_stop", unblock_at_stop(service.world(), unblock));
    if (may_block) {
        watching.spawn("unblock_at_hang_up", unblock_at_hang_up(outer, caller, unblock));
    }
    world::Scope running(scheduler);
    session.cancel = [&running] { running.cancel(); };
    running.spawn("commands", session.run());
    static_cast<void>(co_await world::with_deadline(
        scheduler, outer.budget.deadline() + kLastReplyWithin, until_empty(running)));
    session.cancel = [] {};
}

HttpReply answer_from(const BatchStream& stream, const CommandBatch& batch,
                      const BatchAnswer& answer) {
    if (stream.is_too_long()) {
        return http::http_problem(
            http::Problem::kReplyTooLong,
            fmt::format("at most {} bytes, {} values and {} levels",
                        kBatchReplyLimits.reply_bytes_max, kBatchReplyLimits.items_max,
                        kBatchReplyLimits.depth_max));
    }
    return stream.is_whole() ? answer(batch, stream.replies())
                             : http::http_problem(http::Problem::kUnknownOutcome,
                                                  "the request timed out, or was cut short");
}

// Applies the user's limits to the whole answer. As over RESP, the reply to a write is never
// dropped.
HttpReply within_limits(HttpReply reply, service::Login& login, bool only_reads) {
    if (only_reads && reply.body.size() > login.reply_bytes_max()) {
        return http::http_problem(http::Problem::kReplyTooLong,
                                  model::reply_too_large(login.reply_bytes_max()));
    }
    const Result<void> held = login.hold(reply.body.size());
    return held || !only_reads ? std::move(reply) : http::http_problem(held.error(), false);
}

Task<http::OrProblem<HttpReply>> run_commands(resp::RespService& service, const HttpTurn& turn,
                                              bool is_atomic) {
    auto context = CO_TRY(http::http_context(service, turn, turn.target.segments[2], {}));
    BatchRun run{.batch = CO_TRY(commands_in(turn))};
    if (is_atomic && run.batch.is_single) {
        co_return fail(Errc::kInvalid, "a transaction needs commands instead of command");
    }
    run.batch.is_atomic = run.batch.is_atomic || is_atomic;
    co_return co_await run_batch(service, turn, context, std::move(run));
}

http::HttpRoute batch_route(resp::RespService& service, bool is_atomic,
                            const http::Endpoint& endpoint) {
    return {
        endpoint,
        {http::parameters({http::kReadLevels, "write_level certificate explain",
                           http::kContextHeaders, http::kGuardHeaders, "X-DistKV-Certificate"}),
         http::schema_of<schema::CommandRequest>},
        {{200, {http::schema_of<schema::CommandAnswer>}, "X-DistKV-Session X-DistKV-Certificate"}},
        [&service, is_atomic](const HttpTurn& turn) {
            return or_problem(run_commands(service, turn, is_atomic));
        }};
}

}  // namespace

Result<CommandBatch> commands_in(const HttpTurn& turn) {
    CommandBatch batch = TRY(parse_batch(turn.request.body));
    for (const std::vector<Bytes>& command : batch.commands) {
        static_cast<void>(TRY(row_in_a_request(command)));
    }
    return batch;
}

Task<HttpReply> run_batch(resp::RespService& service, const HttpTurn& turn,
                          http::HttpContext& context, BatchRun run) {
    const auto request = batch_request(service, turn, context, std::move(run.batch));
    if (!request) {
        co_return http::http_problem(request.error(), false);
    }
    // The request itself was charged as one command. The others are charged now but do not wait;
    // later requests wait for them.
    if (const std::size_t commands = request->batch.commands.size(); commands > 1) {
        if (auto refusal =
                co_await turn.caller->check_rate(commands - 1, std::chrono::seconds(1))) {
            co_return *std::move(refusal);
        }
    }
    // The last tenth of the timeout is for an attempt that has begun when the waiting ends.
    const Duration left = turn.budget.left(service.world().mono_now());
    model::Certificate certificate;
    resp::OuterRequest outer{.budget = turn.budget,
                             .blocks_until = turn.budget.deadline() - left / 10,
                             .certificate = request->wants_certificate ? &certificate : nullptr,
                             .explanation = turn.explanation};
    BatchStream stream(service.world(), request->batch, turn);
    resp::RespSession session(service, stream);
    resp::Connection& client = session.client();
    resp::log_in(service, client, turn.caller->login().again());
    set_up_client(client, *request, context);
    client.outer = &outer;
    if (run.open != nullptr) {
        // This must follow log_in(), which fails any open transaction.
        client.open = std::move(*run.open);
    }
    co_await run_session(service, session, outer, *turn.caller, request->may_block);
    if (run.open != nullptr) {
        *run.open = std::move(client.open);
    }

    client.login = {};  // It gives back its bytes in flight.
    HttpReply reply = within_limits(answer_from(stream, request->batch, run.answer),
                                    turn.caller->login(), request->only_reads);
    *context.session = client.token();
    context.seen = client.session();
    if (certificate.node != NodeId{}) {
        reply.fields.push_back(
            {"X-DistKV-Certificate", http::json_of(certificate, service, context).line()});
    }
    http::add_session(reply, service, context);
    co_return reply;
}

http::HttpRoute commands_route(resp::RespService& service) {
    return batch_route(
        service, false,
        {"runCommands", "POST", "/v1/commands/{keyspace}", http::Permission::kUser,
         "Runs a Redis command, or several.", R"({"command":["HSET","user:1","name","Ada"]})",
         CommandBatch::kBodyBytesMax});
}

http::HttpRoute whole_transaction_route(resp::RespService& service) {
    return batch_route(
        service, true,
        {"runTransaction", "POST", "/v1/txn/{keyspace}", http::Permission::kUser,
         "Runs commands as one transaction.",
         R"({"commands":[["DECRBY","alice",5],["INCRBY","bob",5]]})", CommandBatch::kBodyBytesMax});
}

}  // namespace distkv::gateway
