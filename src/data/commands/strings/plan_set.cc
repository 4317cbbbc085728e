// SET with all its options, its older forms, and GETEX.
#include "commands/keys/lifetime.h"
#include "commands/plans.h"
#include "commands/words.h"

namespace distkv::commands::plan {

using model::Lifetime;
using model::Set;

namespace {

// What the options of SET have said so far.
struct SetOptions {
    Set::When when = Set::When::kAlways;
    ByteView equals;
    bool wants_old = false;
    LifetimeOptions lifetime;

    Result<void> require(Set::When asked) {
        if (when != Set::When::kAlways && when != asked) {
            return refuse(kSyntaxError);
        }
        when = asked;
        return {};
    }

    // How many words the option that begins at `at` takes.
    Result<std::size_t> take(Words words, std::size_t at) {
        if (says(words[at], "NX") || says(words[at], "XX")) {
            TRY(require(says(words[at], "NX") ? Set::When::kAbsent : Set::When::kPresent));
            return 1;
        }
        if (says(words[at], "GET")) {
            wants_old = true;
            return 1;
        }
        const std::size_t taken = TRY(lifetime.take(words, at));
        if (lifetime.is_given(Lifetime::Kind::kStays)) {
            return refuse(kSyntaxError);
        }
        return taken > 0 ? taken : take_comparison(words, at);
    }

    Result<std::size_t> take_comparison(Words words, std::size_t at) {
        if (says(words[at], "IFNE") || says(words[at], "IFDEQ") || says(words[at], "IFDNE")) {
            return refuse("ERR SET with " + upper_case(words[at]) +
                          " is not implemented yet; use IFEQ, or a script");
        }
        if (!says(words[at], "IFEQ") || at + 1 == words.size()) {
            return refuse(kSyntaxError);
        }
        TRY(require(Set::When::kEquals));
        equals = words[at + 1];
        return 2;
    }
};

Result<void> set_for(Words words, Unit unit, ByteView command, Plan& plan) {
    const Lifetime lasts = TRY(positive_lifetime(Lifetime::Kind::kFor, unit, words[2], command));
    return one(words, Set{.value = Bytes(words[3]), .lifetime = lasts}, say::ok, plan);
}

// GETEX with an invalid time. Redis looks at the key first, and accepts it if the key is missing.
template <bool IsNumber>
void wrong_time_if_there(const Answers& answers, wire::RespWriter& out) {
    const auto* value = std::get_if<model::MaybeBytes>(&answers.of.front().answer);
    if (value == nullptr || !value->has_value()) {
        say::value(answers, out);
    } else {
        out.error(IsNumber ? "ERR invalid expire time in 'getex' command" : kNotAnInteger);
    }
}

}  // namespace

Result<void> set(Words words, Plan& plan) {
    SetOptions options;
    for (std::size_t at = 3; at < words.size();) {
        at += TRY(options.take(words, at));
    }
    const Lifetime lifetime = TRY(options.lifetime.value("set"));
    plan.ops.push_back({Bytes(words[1]), Set{.value = Bytes(words[2]),
                                             .when = options.when,
                                             .equals = Bytes(options.equals),
                                             .lifetime = lifetime,
                                             .wants_old = options.wants_old}});
    plan.say = options.wants_old ? say::value : say::ok_if_done;
    return {};
}

Result<void> setnx(Words words, Plan& plan) {
    return one(words, Set{.value = Bytes(words[2]), .when = Set::When::kAbsent}, say::one_if_done,
               plan);
}

Result<void> setex(Words words, Plan& plan) {
    return set_for(words, Unit::kSeconds, "setex", plan);
}

Result<void> psetex(Words words, Plan& plan) {
    return set_for(words, Unit::kMillis, "psetex", plan);
}

Result<void> getset(Words words, Plan& plan) {
    return one(words, Set{.value = Bytes(words[2]), .wants_old = true}, say::value, plan);
}

Result<void> getex(Words words, Plan& plan) {
    if (words.size() == 2) {
        return get(words, plan);
    }
    LifetimeOptions options;
    for (std::size_t at = 2; at < words.size();) {
        const std::size_t taken = TRY(options.take(words, at));
        if (taken == 0 || options.is_given(Lifetime::Kind::kKeeps)) {
            return refuse(kSyntaxError);
        }
        at += taken;
    }
    const auto lifetime = options.value("getex");
    if (!lifetime) {
        return one(
            words, model::Get{},
            integer_in(options.amount()) ? wrong_time_if_there<true> : wrong_time_if_there<false>,
            plan);
    }
    return one(words, model::GetAndExpire{*lifetime}, say::value, plan);
}

}  // namespace distkv::commands::plan
