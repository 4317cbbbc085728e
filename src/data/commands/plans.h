// The commands that are plans: plan_set.cc, plan_strings.cc, plan_keys.cc.
#pragma once

#include "commands/keys/lifetime.h"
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

// The whole of a command whose only arguments are its key, or its keys.
template <class Action, SayAnswers kHow>
base::Result<void> on_key(Words words, Plan& plan) {
    return one(words, Action{}, kHow, plan);
}
template <class Action, SayAnswers kHow>
base::Result<void> on_keys(Words words, Plan& plan) {
    return each(words, Action{}, kHow, plan);
}

base::Result<void> expire_as(Words words, model::Lifetime::Kind kind, Unit unit, Plan& plan);
template <model::Lifetime::Kind kKind, Unit kUnit>
base::Result<void> expire(Words words, Plan& plan) {
    return expire_as(words, kKind, kUnit, plan);
}

base::Result<void> set(Words words, Plan& plan);
base::Result<void> setnx(Words words, Plan& plan);
base::Result<void> setex(Words words, Plan& plan);
base::Result<void> psetex(Words words, Plan& plan);
base::Result<void> getset(Words words, Plan& plan);
base::Result<void> getex(Words words, Plan& plan);
base::Result<void> get(Words words, Plan& plan);
base::Result<void> mset(Words words, Plan& plan);
base::Result<void> append(Words words, Plan& plan);
base::Result<void> getrange(Words words, Plan& plan);
base::Result<void> setrange(Words words, Plan& plan);
base::Result<void> incr(Words words, Plan& plan);
base::Result<void> decr(Words words, Plan& plan);
base::Result<void> incrby(Words words, Plan& plan);
base::Result<void> decrby(Words words, Plan& plan);
base::Result<void> incrbyfloat(Words words, Plan& plan);
base::Result<void> getwithttl(Words words, Plan& plan);

}  // namespace distkv::commands::plan
