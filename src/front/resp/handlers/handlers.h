// The handlers of the commands; command_table.cc maps names to them.
#pragma once

#include "resp/command.h"

namespace distkv::resp {

namespace answer {
using world::Task;

// keyspace.cc
Task<void> scan(Turn& turn);
// Answers "NAME LIST [cursor] [MATCH pattern] [COUNT n]" with the next cursor, and the replies of
// "NAME SHOW name" for the hidden keys of that kind. Null replies are left out.
Task<void> list_hidden(Turn& turn, model::Hidden kind);
Task<void> keys(Turn& turn);
Task<void> dbsize(Turn& turn);
Task<void> memory_stats(Turn& turn);
Task<void> flushdb(Turn& turn);
Task<void> flushall(Turn& turn);
Task<void> randomkey(Turn& turn);

// prefixes.cc
Task<void> asof(Turn& turn);
Task<void> explain(Turn& turn);
Task<void> with(Turn& turn);

// guards.cc
base::Result<void> guard(const Turn& turn, Plan& plan);
Task<void> idempotency_list(Turn& turn);
Task<void> locks_list(Turn& turn);

// freshness.cc
void readonly(Turn& turn);
void readwrite(Turn& turn);
void consistency(Turn& turn);
void session(Turn& turn);
void region(Turn& turn);

// transaction.cc
void multi(Turn& turn);
void discard(Turn& turn);
void unwatch(Turn& turn);
Task<void> exec(Turn& turn);
Task<void> watch(Turn& turn);

// snapshot.cc
Task<void> begin(Turn& turn);
Task<void> commit(Turn& turn);
void rollback(Turn& turn);

// scripts.cc
base::Result<void> eval(const Turn& turn, Plan& plan);
base::Result<void> evalsha(const Turn& turn, Plan& plan);
base::Result<void> fcall(const Turn& turn, Plan& plan);
void script_load(Turn& turn);
void script_exists(Turn& turn);
void script_flush(Turn& turn);
void script_kill(Turn& turn);

// sagas.cc
Task<void> saga_run(Turn& turn);
Task<void> saga_abandon(Turn& turn);
Task<void> saga_list(Turn& turn);

// conflicts.cc
Task<void> conflicts_list(Turn& turn);
base::Result<void> saga_show(const Turn& turn, Plan& plan);

// event_state.cc
Task<void> estate(Turn& turn);

// feed.cc
Task<void> feed(Turn& turn);

// trace.cc
Task<void> trace(Turn& turn);

// views.cc
Task<void> index(Turn& turn);
Task<void> view_wait(Turn& turn);

// functions.cc
Task<void> function_load(Turn& turn);
Task<void> function_delete(Turn& turn);
Task<void> function_flush(Turn& turn);
Task<void> function_restore(Turn& turn);
void function_dump(Turn& turn);
void function_list(Turn& turn);
void function_stats(Turn& turn);

// greeting.cc
void ping(Turn& turn);
void echo(Turn& turn);
Task<void> hello(Turn& turn);
Task<void> auth(Turn& turn);
void select(Turn& turn);
void quit(Turn& turn);
void reset(Turn& turn);
void say_ok(Turn& turn);
void client_id(Turn& turn);
void client_getname(Turn& turn);
void client_setname(Turn& turn);
void client_setinfo(Turn& turn);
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
Task<void> subscribe(Turn& turn);
void unsubscribe(Turn& turn);
void pubsub_channels(Turn& turn);
void pubsub_numsub(Turn& turn);
void pubsub_numpat(Turn& turn);
base::Result<void> publish(const Turn& turn, Plan& plan);

// tracking_commands.cc
Task<void> client_tracking(Turn& turn);
void client_caching(Turn& turn);
void client_getredir(Turn& turn);
void client_fresh(Turn& turn);
void client_trackinginfo(Turn& turn);

// ../blocking.cc
Task<void> client_unblock(Turn& turn);

// clients.cc
void client_info(Turn& turn);
Task<void> client_list(Turn& turn);
Task<void> client_kill(Turn& turn);
void client_pause(Turn& turn);
void client_unpause(Turn& turn);
void client_reply(Turn& turn);

// monitor.cc
void monitor(Turn& turn);

// latency.cc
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

// ids.cc
Task<void> id(Turn& turn);
Task<void> sequence(Turn& turn);
Task<void> sequences_list(Turn& turn);
Task<void> reservation_list(Turn& turn);

// server_facts.cc
void time(Turn& turn);
void role(Turn& turn);
base::Result<std::int64_t> last_backup_of(const Turn& turn);  // Of the selected keyspace.
void lastsave(Turn& turn);
void save(Turn& turn);
void shutdown(Turn& turn);
void wait(Turn& turn);
void waitaof(Turn& turn);
Task<void> slowlog_get(Turn& turn);
Task<void> slowlog_len(Turn& turn);
void slowlog_reset(Turn& turn);

// command_facts.cc
void command(Turn& turn);
void command_count(Turn& turn);
void command_info(Turn& turn);
void command_docs(Turn& turn);
void command_list(Turn& turn);
void command_getkeys(Turn& turn);
void help(Turn& turn);

// cluster_facts.cc
void cluster_slots(Turn& turn);
void cluster_shards(Turn& turn);
void cluster_nodes(Turn& turn);
void cluster_info(Turn& turn);
void cluster_myid(Turn& turn);
void cluster_keyslot(Turn& turn);
}  // namespace answer

}  // namespace distkv::resp
