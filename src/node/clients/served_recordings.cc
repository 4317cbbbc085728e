// Records the steps of requests whose clients have not asked for that (node/explain/recorder.h).

#include "commands/words.h"
#include "node/clients/served_cluster.h"

namespace distkv::node {

using model::Op;
using model::Reply;

namespace {

// The command that an operation most likely comes from.
std::string command_behind(const model::Action& action) {
    constexpr std::string_view kNames[] = {
        "GET",         "STRLEN", "GETRANGE", "EXISTS", "SET",    "APPEND", "SETRANGE", "INCRBY",
        "INCRBYFLOAT", "GETDEL", "GETEX",    "DEL",    "EXPIRE", "DEL",    "TTL"};
    static_assert(std::size(kNames) + 1 == std::variant_size_v<model::Action>);
    const auto* const call = std::get_if<model::Call>(&action);
    return call == nullptr ? std::string(kNames[action.index()])
                           : commands::upper_case(
                                 call->words.front().substr(0, model::Subject::kCommandBytesMax));
}

void note_error(service::Recording& recording, const auto& result) {
    if (!result) {
        recording.error = result.error().detail;
    }
}

}  // namespace

// A request may come here several times. Its first write stands for it, or else its first read.
void ServedCluster::note_subject(const model::Context& context, std::span<const Op> ops) {
    model::Subject& subject = context.explanation->subject;
    const auto write = std::ranges::find_if(ops, model::writes, &Op::action);
    const bool writes = write != ops.end();
    if (!ops.empty() && (subject.command.empty() || (writes && !subject.writes))) {
        subject = {.command = command_behind((writes ? *write : ops.back()).action),
                   .writes = writes,
                   .keyspace = databases_.known(context.keyspace).value_or(KeyspaceId()),
                   .level = context.level,
                   .write_level = context.write_level};
    }
}

Task<Result<Reply>> ServedCluster::record_run(model::Context context, std::vector<Op> ops,
                                              std::vector<model::Watched> watched) {
    service::Recording recording{.began = world_.pass_began()};
    context.explanation = &recording.how;
    Result<Reply> reply = co_await run(std::move(context), std::move(ops), std::move(watched));
    note_error(recording, reply);
    recorder_.finish(std::move(recording));
    co_return reply;
}

Task<std::vector<Result<model::Done>>> ServedCluster::record_run_each(model::Context context,
                                                                      std::span<const Op> ops) {
    service::Recording recording{.began = world_.pass_began()};
    context.explanation = &recording.how;
    std::vector<Result<model::Done>> done = co_await run_each(std::move(context), ops);
    for (const Result<model::Done>& each : done) {
        note_error(recording, each);
    }
    recorder_.finish(std::move(recording));
    co_return done;
}

}  // namespace distkv::node
