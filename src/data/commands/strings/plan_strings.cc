// Commands on strings, other than SET and GETEX.
#include <limits>

#include "commands/plans.h"
#include "commands/words.h"

namespace distkv::commands::plan {

Result<void> get(Words words, Plan& plan) {
    return one(words, model::Get{}, say::value, plan);
}

Result<void> mset(Words words, Plan& plan) {
    if (words.size() % 2 == 0) {
        return refuse("ERR wrong number of arguments for 'mset' command");
    }
    for (std::size_t i = 1; i < words.size(); i += 2) {
        // Checked before anything is set; otherwise the other keys would be set.
        if (words[i + 1].size() > base::limits::kValueBytesMax) {
            return refuse("ERR string exceeds maximum allowed size (proto-max-bulk-len)");
        }
        plan.ops.push_back({Bytes(words[i]), model::Set{.value = Bytes(words[i + 1])}});
    }
    plan.say = say::ok;
    plan.is_split = true;
    return {};
}

Result<void> append(Words words, Plan& plan) {
    return one(words, model::Append{Bytes(words[2])}, say::number, plan);
}

Result<void> getrange(Words words, Plan& plan) {
    const std::int64_t from = TRY(integer_in(words[2]));
    const std::int64_t to = TRY(integer_in(words[3]));
    return one(words, model::GetRange{.from = from, .to = to}, say::value, plan);
}

Result<void> setrange(Words words, Plan& plan) {
    const std::int64_t offset = TRY(integer_in(words[2]));
    if (offset < 0) {
        return refuse("ERR offset is out of range");
    }
    return one(
        words,
        model::SetRange{.offset = static_cast<std::uint64_t>(offset), .part = Bytes(words[3])},
        say::number, plan);
}

Result<void> incr(Words words, Plan& plan) {
    return one(words, model::Increment{1}, say::number, plan);
}

Result<void> decr(Words words, Plan& plan) {
    return one(words, model::Increment{-1}, say::number, plan);
}

Result<void> incrby(Words words, Plan& plan) {
    const std::int64_t by = TRY(integer_in(words[2]));
    return one(words, model::Increment{by}, say::number, plan);
}

Result<void> decrby(Words words, Plan& plan) {
    const std::int64_t by = TRY(integer_in(words[2]));
    if (by == std::numeric_limits<std::int64_t>::min()) {
        return refuse("ERR decrement would overflow");
    }
    return one(words, model::Increment{-by}, say::number, plan);
}

Result<void> incrbyfloat(Words words, Plan& plan) {
    return one(words, model::IncrementReal{Bytes(words[2])}, say::value, plan);
}

}  // namespace distkv::commands::plan
