#include "workloads/support/example.h"

#include "workloads/support/replayed.h"

namespace distkv::workloads {

using wire::RespValue;

namespace {

constexpr std::uint64_t kLosesAnAnswerEvery = 8;  // Requests. So calm runs have repeats too.
constexpr Duration kImpatienceMax = 300ms;
constexpr Duration kRepeatPauseMax = 500ms;
constexpr Duration kExampleAuditPauseMax = 6s;

// An example gives up at OOM, because its operator must act. Here full disks heal by themselves.
// A node runs no function before it has heard of its library.
bool is_passing(const Error& error) {
    constexpr std::string_view kWords[] = {"TRYAGAIN", "LAGGING", "LOADING", "OOM",
                                           "ERR Function not found"};
    return error.code == Errc::kUnknown || error.detail.contains("there is no reducer") ||
           std::ranges::any_of(kWords, [&](auto word) { return error.detail.starts_with(word); });
}

}  // namespace

Task<RespValue> Example::insist(Caller& caller, Words command, std::string refusals) {
    base::Rng& rng = caller.world.rng();
    const std::vector<Words> request{std::move(command)};
    for (;; co_await pause(caller.world, kRepeatPauseMax)) {
        if (!co_await stay_connected(caller.world, caller.link, caller.level)) {
            continue;
        }
        if (bed_.is_quiet() && !caller.is_auditor) {
            co_await caller.world.sleep_for(run_.length);
            continue;
        }
        const bool is_lost = !caller.is_auditor && rng.below(kLosesAnAnswerEvery) == 0;
        const auto timeout = is_lost ? up_to(rng, kImpatienceMax) : kTimeout;
        const auto reply = (co_await ask(caller.link, request, timeout)).back();
        if (!is_lost && reply) {
            co_return *reply;
        }
        if (!is_lost && !is_passing(reply.error())) {
            if (refusals.contains(split(reply.error().detail).at(0))) {
                RespValue refused;
                refused.kind = RespValue::Kind::kError;
                co_return refused;
            }
            breaks(fmt::format("{} answered {}", request[0][0], reply.error().detail));
        }
        count("example requests repeated");
        caller.link.hang_up();
    }
}

Task<void> Example::read_on(Caller& caller, std::string stream, std::vector<Event>& events,
                            std::size_t page_size) {
    for (;;) {
        const Words read{"EREAD", stream, std::to_string(events.size() + 1), "COUNT",
                         std::to_string(page_size)};
        const RespValue page = co_await insist(caller, read);
        for (const RespValue& event : member_of(page, "events").items) {
            events.push_back({member_of(event, "id").text, member_of(event, "data").text,
                              stamp_of(member_of(event, "time"))});
        }
        if (std::ssize(events) >= member_of(page, "version").integer) {
            co_return;
        }
    }
}

Task<void> AuditedExample::keep_auditing(World& world) {
    Caller auditor{.world = world, .level = "strong", .is_auditor = true};
    for (bool is_last = false; !is_last;) {
        const Duration wait = up_to(world.rng(), kExampleAuditPauseMax);
        co_await world.sleep_for(std::min(wait, bed_.time_until(bed_.quiet_from() + 1ms)));
        is_last = bed_.is_quiet();
        auditor.link.hang_up();  // Its node may have been removed since.
        co_await audit(auditor);
    }
    has_last_audit_ = true;
}

void AuditedExample::check_at_end(bool all_healed) {
    count("examples audited at the end", has_last_audit_ ? 1 : 0);
    if (all_healed && !has_last_audit_) {
        breaks("the last audit has not ended, although all has healed");
    }
}

}  // namespace distkv::workloads
