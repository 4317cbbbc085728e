#include "consistency/need.h"

namespace distkv::consistency {

using model::Level;
using model::OnLag;

namespace {

Next downgrade(model::Context& context) {
    const Level before = std::exchange(context.level, Level::kEventual);
    return before == Level::kEventual ? Next::kHome : Next::kNearby;
}

}  // namespace

std::unexpected<Error> needs_replicas(std::string_view what) {
    return fail(Errc::kInvalid,
                "ERR " + std::string(what) +
                    " needs a replicated log, and the level none has none; use eventual");
}

std::unexpected<Error> needs_primary(std::string_view what) {
    return fail(Errc::kInvalid,
                "ERR " + std::string(what) +
                    " is not possible while every region writes; use a primary keyspace");
}

Result<void> check_for_active(const model::Context& context) {
    if (context.as_of) {
        return needs_primary("a read of the past");
    }
    if (context.write_level == model::WriteLevel::kStrong) {
        return needs_primary("a strong write, which SEQUENCE makes too,");
    }
    const Level level = context.named_level.value_or(Level::kSession);
    const Need need = need_of({.level = level, .versions_max = context.versions_max});
    if (need.needs_home() || level == Level::kPrefix) {
        return needs_primary("the level " + std::string(name_of(level)));
    }
    return need.counts_versions() ? needs_primary("a bound by versions") : Result<void>();
}

void catch_up(model::Context& context, Hlc until) {
    context.seen = std::max(context.seen, until);
    context.on_partition = model::OnPartition::kConsistent;
    context.level = level_with_token(context.level);
    context.shows_seen = context.level == Level::kBounded;
    if (context.on_lag == OnLag::kDowngrade) {
        context.on_lag = OnLag::kRedirect;
    }
}

Next after_lag(model::Context& context, bool is_home, bool is_misled) {
    if (is_home && (context.on_lag == OnLag::kRedirect || context.on_lag == OnLag::kWait)) {
        return Next::kHome;
    }
    if (is_misled) {
        return Next::kNearby;
    }
    switch (context.on_lag) {
        case OnLag::kRedirect:
            return Next::kHome;
        case OnLag::kWait:
            return Next::kNearby;
        case OnLag::kFail:
            return Next::kFail;
        case OnLag::kDowngrade:
            break;
    }
    return downgrade(context);
}

Next without_home(model::Context& context) {
    const bool stays = context.on_partition == model::OnPartition::kConsistent || context.as_of;
    return stays ? Next::kHome : downgrade(context);
}

}  // namespace distkv::consistency
