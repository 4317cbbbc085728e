#include "service/consistency.h"

#include "commands/words.h"
#include "model/session_token.h"
#include "time/offset.h"
#include "wire/http.h"

namespace distkv::service {

using commands::in_quotes;
using commands::lower_case;
using commands::refuse;
using commands::says;

namespace {

// "500ms", "2s", or bare milliseconds; at most a day.
Result<std::uint64_t> parse_age(ByteView text) {
    constexpr std::uint64_t kDayMs = 86'400'000;
    std::uint64_t amount = 0;
    const char* const end = text.data() + text.size();
    const auto [stopped, error] = std::from_chars(text.data(), end, amount);
    const ByteView unit(stopped, static_cast<std::size_t>(end - stopped));
    const std::uint64_t each = unit == "s" ? 1000 : 1;
    if (error != std::errc() || (each == 1 && !unit.empty() && unit != "ms") ||
        amount > kDayMs / each) {
        return refuse(
            "the maximum staleness must be a duration like 500ms or 2s, up to a day, not " +
            in_quotes(text));
    }
    return amount * each;
}

Result<std::uint64_t> parse_versions(ByteView text) {
    const std::int64_t count = commands::integer_in(text).value_or(0);
    if (count < 1 || std::cmp_greater(count, consistency::kVersionsMax)) {
        return refuse("the number of versions must be 1 to {}, not {}; strong misses none",
                      consistency::kVersionsMax, in_quotes(text));
    }
    return static_cast<std::uint64_t>(count);
}

constexpr ByteView kWriteLevels[] = {"default", "quorum", "strong"};  // As model::WriteLevel.

Result<model::WriteLevel> parse_write_level(ByteView word) {
    const auto* const found = std::ranges::find(kWriteLevels, word);
    if (found == std::end(kWriteLevels)) {
        return refuse("the write level must be quorum, strong or default, not " + in_quotes(word));
    }
    return static_cast<model::WriteLevel>(found - kWriteLevels);
}

}  // namespace

ByteView word_for(model::WriteLevel level) {
    return kWriteLevels[std::to_underlying(level)];
}

void Consistency::apply(model::Context& context) const {
    context.level = level_in(context.level);
    if (level) {
        context.named_level = level;
        context.age_max_ms = age_max_ms;
        context.versions_max = versions_max;
    }
    context.on_lag = on_lag.value_or(context.on_lag);
    context.on_partition = on_partition.value_or(context.on_partition);
    context.write_level = write_level.value_or(context.write_level);
}

Result<Consistency> take_consistency(wire::RespArguments& words) {
    Consistency said;
    if (!says(words[0], "ONLAG") && !says(words[0], "ONPARTITION") && !says(words[0], "WRITE")) {
        said.level = TRY(model::parse_level(lower_case(words[0])));
        words = words.subspan(1);
        if (said.level == model::Level::kBounded) {
            if (words.empty()) {
                return refuse("bounded needs a maximum staleness, for example: bounded 500ms");
            }
            if (words.size() > 1 && says(words[1], "VERSIONS")) {
                said.versions_max = TRY(parse_versions(words[0]));
                words = words.subspan(2);
            } else {
                said.age_max_ms = TRY(parse_age(words[0]));
                words = words.subspan(1);
            }
        }
    }
    if (!words.empty() && says(words[0], "ONLAG")) {
        said.on_lag = TRY(model::parse_on_lag(words.size() < 2 ? "" : lower_case(words[1])));
        words = words.subspan(2);
    }
    if (!words.empty() && says(words[0], "ONPARTITION")) {
        said.on_partition =
            TRY(model::parse_on_partition(words.size() < 2 ? "" : lower_case(words[1])));
        words = words.subspan(2);
    }
    if (!words.empty() && says(words[0], "WRITE")) {
        said.write_level = TRY(parse_write_level(words.size() < 2 ? "" : lower_case(words[1])));
        words = words.subspan(2);
    }
    return said;
}

Result<bool> take_parameter(ByteView name, ByteView value, Consistency& into) {
    if (name == "level" && !into.level) {
        into.level = TRY(model::parse_level(value));
    } else if (name == "max_staleness" && into.age_max_ms == 0) {
        into.age_max_ms = TRY(parse_age(value));
    } else if (name == "max_versions" && into.versions_max == 0) {
        into.versions_max = TRY(parse_versions(value));
    } else if (name == "on_lag" && !into.on_lag) {
        into.on_lag = TRY(model::parse_on_lag(value));
    } else if (name == "on_partition" && !into.on_partition) {
        into.on_partition = TRY(model::parse_on_partition(value));
    } else if (name == "write_level" && !into.write_level) {
        into.write_level = TRY(parse_write_level(value));
    } else {
        return false;
    }
    return true;
}

Result<Consistency> parse_consistency(ByteView field) {
    Consistency said;
    while (!field.empty()) {
        const ByteView part = wire::trimmed(field.substr(0, field.find(';')));
        field.remove_prefix(std::min(field.size(), field.find(';')));
        field.remove_prefix(field.empty() ? 0 : 1);
        const std::size_t equals = part.find('=');
        std::string name(equals == ByteView::npos ? "level" : part.substr(0, equals));
        std::ranges::replace(name, '-', '_');
        if (!TRY(take_parameter(name, equals == ByteView::npos ? part : part.substr(equals + 1),
                                said))) {
            return refuse(
                "Consistency: " + in_quotes(part) +
                " is unknown or repeated; for example: bounded; max-staleness=500ms; on-lag=fail");
        }
    }
    return said;
}

Result<void> check(const Consistency& consistency) {
    const bool bounded = consistency.level == model::Level::kBounded;
    if (consistency.versions_max > 0) {
        return bounded && consistency.age_max_ms == 0
                   ? Result<void>()
                   : refuse("max_versions requires level=bounded, and replaces max_staleness");
    }
    if (bounded != (consistency.age_max_ms > 0)) {
        return refuse(
            "level=bounded and max_staleness require each other, for example: "
            "level=bounded&max_staleness=500ms");
    }
    return {};
}

Result<void> check_for_write(const Consistency& consistency) {
    if (consistency.on_partition == model::OnPartition::kAvailable) {
        return refuse(
            "a write cannot be ap, because only the home takes writes; leave that out, or use the "
            "write level quorum to wait for no other region");
    }
    return {};
}

Result<model::SessionToken> seen_with(Cluster& cluster, model::SessionToken session,
                                      ByteView token) {
    const model::SessionToken said = TRY(access::parse_token(cluster.signer(), token));
    if (said.seen > cluster.now().ahead_by(time::SkewLimits{}.refusal)) {
        return refuse("the session token lies in the future: " + to_string(said.seen));
    }
    return cluster.losses().join(session, said);
}

}  // namespace distkv::service
