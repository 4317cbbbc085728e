// The commands that are plans: plan_set.cc, plan_strings.cc, plan_keys.cc.
#pragma once

#include "commands/plan.h"

namespace distkv::commands::plan {

using Words = wire::RespArguments;

// Plans the action on the command's key.
inline base::Result<void> one(Words words, model::Action action, SayAnswers how, Plan& plan) {
    plan.ops.push_back({base::Bytes(words[1]), std::move(action)});
    plan.say = how;
    return {};
}

// Plans the action on each of the command's keys.
inline base::Result<void> each(Words words, const model::Action& action, SayAnswers how,
                               Plan& plan) {
    for (const base::ByteView key : words.subspan(1)) {
        plan.ops.push_back({base::Bytes(key), action});
    }
    plan.say = how;
    plan.is_split = true;
    return {};
}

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
base::Result<void> getwithttl(Words words, Plan& plan);
base::Result<void> pttl(Words words, Plan& plan);
base::Result<void> expiretime(Words words, Plan& plan);
base::Result<void> pexpiretime(Words words, Plan& plan);

}  // namespace distkv::commands::plan
