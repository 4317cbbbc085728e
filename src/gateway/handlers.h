// How each command is done; command_table.cc says which is which.
#pragma once

#include "gateway/command.h"

namespace distkv::gateway {

// plan_set.cc, plan_strings.cc, plan_keys.cc
namespace plan {
using Words = wire::RespArguments;
base::Result<void> set(Words words, Plan& plan);
base::Result<void> setnx(Words words, Plan& plan);
base::Result<void> setex(Words words, Plan& plan);
base::Result<void> psetex(Words words, Plan& plan);
base::Result<void> getset(Words words, Plan& plan);
base::Result<void> getex(Words words, Plan& plan);
base::Result<void> get(Words words, Plan& plan);
base::Result<void> getdel(Words words, Plan& plan);
base::Result<void> mget(Words words, Plan& plan);
base::Result<void> mset(Words words, Plan& plan);
base::Result<void> append(Words words, Plan& plan);
base::Result<void> strlen(Words words, Plan& plan);
base::Result<void> getrange(Words words, Plan& plan);
base::Result<void> setrange(Words words, Plan& plan);
base::Result<void> incr(Words words, Plan& plan);
base::Result<void> decr(Words words, Plan& plan);
base::Result<void> incrby(Words words, Plan& plan);
base::Result<void> decrby(Words words, Plan& plan);
base::Result<void> incrbyfloat(Words words, Plan& plan);
base::Result<void> del(Words words, Plan& plan);
base::Result<void> exists(Words words, Plan& plan);
base::Result<void> type(Words words, Plan& plan);
base::Result<void> expire(Words words, Plan& plan);
base::Result<void> pexpire(Words words, Plan& plan);
base::Result<void> expireat(Words words, Plan& plan);
base::Result<void> pexpireat(Words words, Plan& plan);
base::Result<void> persist(Words words, Plan& plan);
base::Result<void> ttl(Words words, Plan& plan);
base::Result<void> pttl(Words words, Plan& plan);
base::Result<void> expiretime(Words words, Plan& plan);
base::Result<void> pexpiretime(Words words, Plan& plan);
}  // namespace plan

namespace answer {
using world::Task;

// keyspace.cc
Task<void> msetnx(Turn& turn);
Task<void> scan(Turn& turn);
Task<void> keys(Turn& turn);
Task<void> dbsize(Turn& turn);
Task<void> flushdb(Turn& turn);

// prefixes.cc
Task<void> asof(Turn& turn);
Task<void> explain(Turn& turn);
Task<void> with(Turn& turn);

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

// greeting.cc
void ping(Turn& turn);
void echo(Turn& turn);
void hello(Turn& turn);
void auth(Turn& turn);
void select(Turn& turn);
void quit(Turn& turn);
void reset(Turn& turn);
void say_ok(Turn& turn);
void client_id(Turn& turn);
void client_getname(Turn& turn);
void client_setname(Turn& turn);
void client_setinfo(Turn& turn);
void client_info(Turn& turn);
void client_maint_notifications(Turn& turn);
void client_on_or_off(Turn& turn);

// server_facts.cc
Task<void> info(Turn& turn);
void time(Turn& turn);
void config_get(Turn& turn);

// command_facts.cc
void command(Turn& turn);
void command_count(Turn& turn);
void command_info(Turn& turn);
void command_docs(Turn& turn);
void command_list(Turn& turn);
void command_getkeys(Turn& turn);

// cluster_facts.cc
void cluster_slots(Turn& turn);
void cluster_shards(Turn& turn);
void cluster_nodes(Turn& turn);
void cluster_info(Turn& turn);
void cluster_myid(Turn& turn);
void cluster_keyslot(Turn& turn);
}  // namespace answer

}  // namespace distkv::gateway
