// The commands that are plans: plan_set.cc, plan_strings.cc, plan_keys.cc.
#pragma once

#include "commands/keys/lifetime.h"
#include "commands/plan.h"

namespace distkv::commands::plan {

using Words = wire::RespArguments;

// Plans the action on the command's key.
inline Result<void> one(Words words, model::Action action, SayAnswers how, Plan& plan) {
    plan.ops.push_back({Bytes(words[1]), std::move(action)});
    plan.say = how;
    return {};
}

// Plans the action on each of the command's keys.
inline Result<void> each(Words words, const model::Action& action, SayAnswers how, Plan& plan) {
    for (const ByteView key : words.subspan(1)) {
        plan.ops.push_back({Bytes(key), action});
    }
    plan.say = how;
    plan.is_split = true;
    return {};
}

// The whole of a command whose only arguments are its key, or its keys.
template <class Action, SayAnswers kHow>
Result<void> on_key(Words words, Plan& plan) {
    return one(words, Action{}, kHow, plan);
}
template <class Action, SayAnswers kHow>
Result<void> on_keys(Words words, Plan& plan) {
    return each(words, Action{}, kHow, plan);
}

Result<void> expire_as(Words words, model::Lifetime::Kind kind, Unit unit, Plan& plan);
template <model::Lifetime::Kind kKind, Unit kUnit>
Result<void> expire(Words words, Plan& plan) {
    return expire_as(words, kKind, kUnit, plan);
}

Result<void> set(Words words, Plan& plan);
Result<void> setnx(Words words, Plan& plan);
Result<void> setex(Words words, Plan& plan);
Result<void> psetex(Words words, Plan& plan);
Result<void> getset(Words words, Plan& plan);
Result<void> getex(Words words, Plan& plan);
Result<void> get(Words words, Plan& plan);
Result<void> mset(Words words, Plan& plan);
Result<void> append(Words words, Plan& plan);
Result<void> getrange(Words words, Plan& plan);
Result<void> setrange(Words words, Plan& plan);
Result<void> incr(Words words, Plan& plan);
Result<void> decr(Words words, Plan& plan);
Result<void> incrby(Words words, Plan& plan);
Result<void> decrby(Words words, Plan& plan);
Result<void> incrbyfloat(Words words, Plan& plan);
Result<void> getwithttl(Words words, Plan& plan);

}  // namespace distkv::commands::plan
