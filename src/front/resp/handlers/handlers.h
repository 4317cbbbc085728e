// The handlers of the commands; command_table.cc maps names to them.
#pragma once

#include "resp/command.h"
#include "resp/errors.h"

namespace distkv::resp {

namespace answer {

// A handler may return a Result, provided that it has written nothing when it fails. These two
// adapters then write the error. They word an unknown outcome as for a read, so a handler that
// writes must report a failed write itself.
template <Result<void> (*kHandler)(Turn&)>
void or_error(Turn& turn) {
    if (Result<void> said = kHandler(turn); !said) {
        say_failure(turn, std::move(said).error(), false);
    }
}
template <Task<Result<void>> (*kHandler)(Turn&)>
Task<void> or_error(Turn& turn) {
    if (Result<void> said = co_await kHandler(turn); !said) {
        say_failure(turn, std::move(said).error(), false);
    }
}

// delmatch.cc
Task<Result<void>> delmatch(Turn& turn);

// keyspace.cc
Task<Result<void>> scan(Turn& turn);
// Answers "NAME LIST [cursor] [MATCH pattern] [COUNT n]" with the next cursor, and the replies of
// "NAME SHOW name" for the hidden keys of that kind. Null replies are left out.
Task<Result<void>> list_hidden(Turn& turn, model::Hidden kind);
template <model::Hidden kKind>
Task<Result<void>> list_of(Turn& turn) {
    return list_hidden(turn, kKind);
}
Task<Result<void>> keys(Turn& turn);
Task<Result<void>> dbsize(Turn& turn);
Task<Result<void>> memory_stats(Turn& turn);
Task<Result<void>> flushdb(Turn& turn);
Task<Result<void>> flushall(Turn& turn);
Task<Result<void>> randomkey(Turn& turn);

// prefixes.cc
Task<Result<void>> asof(Turn& turn);
Task<Result<void>> explain(Turn& turn);
Task<Result<void>> with(Turn& turn);

// prefixes.cc: guards
Result<void> guard(const Turn& turn, Plan& plan);

// freshness.cc
void readonly(Turn& turn);
void readwrite(Turn& turn);
Result<void> consistency(Turn& turn);
Result<void> session(Turn& turn);
Result<void> region(Turn& turn);

// transaction.cc
void multi(Turn& turn);
void discard(Turn& turn);
void unwatch(Turn& turn);
Task<void> exec(Turn& turn);
Task<Result<void>> watch(Turn& turn);

// transaction.cc: BEGIN and COMMIT
Task<void> begin(Turn& turn);
Task<void> commit(Turn& turn);
void rollback(Turn& turn);

// scripts.cc
Result<void> eval(const Turn& turn, Plan& plan);
Result<void> evalsha(const Turn& turn, Plan& plan);
Result<void> fcall(const Turn& turn, Plan& plan);
void script_load(Turn& turn);
void script_exists(Turn& turn);
void script_flush(Turn& turn);
void script_kill(Turn& turn);

// sagas.cc
Task<void> saga_run(Turn& turn);
Task<void> saga_abandon(Turn& turn);
Result<void> saga_show(const Turn& turn, Plan& plan);

// event_state.cc
Task<Result<void>> estate(Turn& turn);

// history.cc
Task<void> feed(Turn& turn);
Task<Result<void>> trace(Turn& turn);
Task<Result<void>> conflicts_list(Turn& turn);

// views.cc
Task<Result<void>> index(Turn& turn);
Task<Result<void>> view_wait(Turn& turn);

// scripts.cc: functions
Task<void> function_load(Turn& turn);
Task<void> function_delete(Turn& turn);
Task<void> function_flush(Turn& turn);
Task<void> function_restore(Turn& turn);
void function_dump(Turn& turn);
Result<void> function_list(Turn& turn);
void function_stats(Turn& turn);

// greeting.cc
void ping(Turn& turn);
void echo(Turn& turn);
Task<Result<void>> hello(Turn& turn);
Task<void> auth(Turn& turn);
void select(Turn& turn);
void quit(Turn& turn);
void reset(Turn& turn);
void say_ok(Turn& turn);
void client_id(Turn& turn);
void client_getname(Turn& turn);
Result<void> client_setname(Turn& turn);
Result<void> client_setinfo(Turn& turn);
void client_maint_notifications(Turn& turn);
void client_on_or_off(Turn& turn);

// acl.cc
Task<void> acl_setuser(Turn& turn);
Task<void> acl_deluser(Turn& turn);
void acl_getuser(Turn& turn);
void acl_list(Turn& turn);
void acl_whoami(Turn& turn);
void acl_cat(Turn& turn);
void acl_dryrun(Turn& turn);
void acl_genpass(Turn& turn);
void acl_log(Turn& turn);

// channel_commands.cc
Task<Result<void>> subscribe(Turn& turn);
void unsubscribe(Turn& turn);
Result<void> pubsub_channels(Turn& turn);
void pubsub_numsub(Turn& turn);
void pubsub_numpat(Turn& turn);
Result<void> publish(const Turn& turn, Plan& plan);

// tracking_commands.cc
Task<Result<void>> client_tracking(Turn& turn);
void client_caching(Turn& turn);
void client_getredir(Turn& turn);
void client_fresh(Turn& turn);
void client_trackinginfo(Turn& turn);

// ../blocking.cc
Task<void> client_unblock(Turn& turn);

// clients.cc
void client_info(Turn& turn);
Task<Result<void>> client_list(Turn& turn);
Task<Result<void>> client_kill(Turn& turn);
void client_pause(Turn& turn);
void client_unpause(Turn& turn);
void client_reply(Turn& turn);

// clients.cc: MONITOR
void monitor(Turn& turn);

// info.cc: LATENCY
void latency_latest(Turn& turn);
void latency_history(Turn& turn);
void latency_reset(Turn& turn);
void latency_doctor(Turn& turn);
Task<void> latency_histogram(Turn& turn);

// config.cc
void config_get(Turn& turn);
Task<void> config_set(Turn& turn);
void config_resetstat(Turn& turn);

// info.cc
Task<void> info(Turn& turn);
// For EXEC. `counted` is what the partition has answered to the same words.
Task<void> info_in_transaction(Turn& turn, const model::OpReply& counted);

// ../sequences.cc
Task<void> id(Turn& turn);
Task<void> sequence(Turn& turn);

// server_facts.cc
void time(Turn& turn);
void role(Turn& turn);
Result<std::int64_t> last_backup_of(const Turn& turn);  // Of the selected keyspace.
void lastsave(Turn& turn);
void save(Turn& turn);
void shutdown(Turn& turn);
void wait(Turn& turn);
Result<void> waitaof(Turn& turn);
Task<void> slowlog_get(Turn& turn);
Task<void> slowlog_len(Turn& turn);
void slowlog_reset(Turn& turn);

// command_facts.cc
void command(Turn& turn);
void command_count(Turn& turn);
Result<void> command_info(Turn& turn);
Result<void> command_docs(Turn& turn);
void command_list(Turn& turn);
Result<void> command_getkeys(Turn& turn);
void help(Turn& turn);

// cluster_facts.cc
Result<void> cluster_slots(Turn& turn);
Result<void> cluster_shards(Turn& turn);
Result<void> cluster_nodes(Turn& turn);
Result<void> cluster_info(Turn& turn);
void cluster_myid(Turn& turn);
void cluster_keyslot(Turn& turn);
}  // namespace answer

// IDEMPOTENT and FENCE before EXEC: the guard is that of the whole transaction.

// For a command that has passed admit() in MULTI. If it is a guard, the command behind it must pass
// too. Returns the row of EXEC if that is the one behind it, else `command`.
Result<const Command*> admit_in_multi(RespService& service, Connection& client,
                                      const Command& command, wire::RespArguments words);

// Replaces the operations of the transaction by one, with the guards among the words of `exec`.
Result<void> guard_transaction(const Turn& exec, const Transaction& transaction,
                               std::vector<model::Op>& ops);

// MONITOR shows the commands of this node's clients as they arrive, before they run.

void tell_monitors(const Turn& turn);
void stop_monitoring(RespService& service, Connection& client);

// Handles a command between MULTI and EXEC, or between BEGIN and COMMIT.

// Queues the command and replies. If it replies with an error, EXEC will do nothing.
void queue(Turn& turn);

// Between BEGIN and COMMIT, all but a few commands go to the transaction, which may refuse them.
bool belongs_in_snapshot(const Command& command);
Task<void> answer_in_snapshot(Turn& turn);

}  // namespace distkv::resp
