// Commands on keys of any type.
#include "commands/keys/lifetime.h"
#include "commands/plans.h"
#include "commands/words.h"

namespace distkv::commands::plan {

using model::Expire;
using model::Lifetime;

namespace {

Result<Expire::When> when_of(Words options) {
    bool has_none = false;
    bool has_one = false;
    bool greater = false;
    bool less = false;
    for (const ByteView option : options) {
        if (says(option, "NX")) {
            has_none = true;
        } else if (says(option, "XX")) {
            has_one = true;
        } else if (says(option, "GT")) {
            greater = true;
        } else if (says(option, "LT")) {
            less = true;
        } else {
            return fail(Errc::kInvalid,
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

}  // namespace

Result<void> expire_as(Words words, Lifetime::Kind kind, Unit unit, Plan& plan) {
    const Expire::When when = TRY(when_of(words.subspan(3)));
    const Lifetime lasts = TRY(lifetime(kind, unit, words[2], lower_case(words[0])));
    return one(words, Expire{.lifetime = lasts, .when = when}, say::number, plan);
}

Result<void> getwithttl(Words words, Plan& plan) {
    TRY(one(words, model::Get{}, say::value_and_number, plan));
    plan.ops.push_back({Bytes(words[1]), model::GetTimeLeft{}});
    return {};
}

}  // namespace distkv::commands::plan
