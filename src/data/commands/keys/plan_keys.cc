// Commands on keys of any type.
#include "commands/keys/lifetime.h"
#include "commands/plans.h"
#include "commands/words.h"

namespace distkv::commands::plan {

using base::Result;
using model::Expire;
using model::Lifetime;

namespace {

Result<Expire::When> when_of(Words options) {
    bool has_none = false;
    bool has_one = false;
    bool greater = false;
    bool less = false;
    for (const base::ByteView option : options) {
        if (says(option, "NX")) {
            has_none = true;
        } else if (says(option, "XX")) {
            has_one = true;
        } else if (says(option, "GT")) {
            greater = true;
        } else if (says(option, "LT")) {
            less = true;
        } else {
            return base::fail(base::Errc::kInvalid,
                              "ERR Unsupported option " + std::string(option.substr(0, 128)));
        }
    }
    if (has_none && (has_one || greater || less)) {
        return refuse("ERR NX and XX, GT or LT options at the same time are not compatible");
    }
    if (greater && less) {
        return refuse("ERR GT and LT options at the same time are not compatible");
    }
    if (greater) {
        return Expire::When::kGreater;  // No expiry is the greatest, so XX adds nothing.
    }
    if (less) {
        return has_one ? Expire::When::kHasOneAndLess : Expire::When::kLess;
    }
    if (has_one) {
        return Expire::When::kHasOne;
    }
    return has_none ? Expire::When::kHasNone : Expire::When::kAlways;
}

Result<void> expire_as(Words words, Lifetime::Kind kind, Unit unit, Plan& plan) {
    const Expire::When when = TRY(when_of(words.subspan(3)));
    const Lifetime lasts = TRY(lifetime(kind, unit, words[2], lower_case(words[0])));
    return one(words, Expire{.lifetime = lasts, .when = when}, say::number, plan);
}

}  // namespace

Result<void> del(Words words, Plan& plan) {
    return each(words, model::Remove{}, say::sum, plan);
}

Result<void> exists(Words words, Plan& plan) {
    return each(words, model::Look{}, say::existing, plan);
}

Result<void> type(Words words, Plan& plan) {
    return one(words, model::Look{}, say::type, plan);
}

Result<void> expire(Words words, Plan& plan) {
    return expire_as(words, Lifetime::Kind::kFor, Unit::kSeconds, plan);
}

Result<void> pexpire(Words words, Plan& plan) {
    return expire_as(words, Lifetime::Kind::kFor, Unit::kMillis, plan);
}

Result<void> expireat(Words words, Plan& plan) {
    return expire_as(words, Lifetime::Kind::kUntil, Unit::kSeconds, plan);
}

Result<void> pexpireat(Words words, Plan& plan) {
    return expire_as(words, Lifetime::Kind::kUntil, Unit::kMillis, plan);
}

Result<void> persist(Words words, Plan& plan) {
    return one(words, Expire{.lifetime = {}}, say::number, plan);
}

Result<void> ttl(Words words, Plan& plan) {
    return one(words, model::GetTimeLeft{}, say::seconds_left, plan);
}

Result<void> pttl(Words words, Plan& plan) {
    return one(words, model::GetTimeLeft{}, say::number, plan);
}

Result<void> getwithttl(Words words, Plan& plan) {
    TRY(one(words, model::Get{}, say::value_and_number, plan));
    plan.ops.push_back({base::Bytes(words[1]), model::GetTimeLeft{}});
    return {};
}

Result<void> expiretime(Words words, Plan& plan) {
    return one(words, model::Look{}, say::second_of_end, plan);
}

Result<void> pexpiretime(Words words, Plan& plan) {
    return one(words, model::Look{}, say::milli_of_end, plan);
}

}  // namespace distkv::commands::plan
