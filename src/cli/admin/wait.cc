#include "cli/admin/wait.h"

#include "cli/text/progress.h"

namespace distkv::cli {

namespace {

constexpr Duration kLookForPendingEvery = std::chrono::milliseconds(100);

std::string pending_text(const admin::PendingList& list) {
    constexpr std::size_t kNamedMax = 4;
    std::string text;
    for (std::size_t i = 0; i < std::min(list.pending.size(), kNamedMax); ++i) {
        text += (i == 0 ? "" : "; ") + list.pending[i].what;
    }
    return list.pending.size() > kNamedMax
               ? fmt::format("{}; and {} more", text, list.pending.size() - kNamedMax)
               : text;
}

}  // namespace

Verb with_wait(Verb verb, WaitOptions& options) {
    return verb.flag("--wait", options.is_wanted, "Return only when it is in force in every region")
        .option({"--timeout", "TIME"}, options.timeout,
                "Stop waiting after this long without progress (default 1m)",
                {std::chrono::seconds(1), std::chrono::hours(24)});
}

Task<Result<void>> await_nothing_pending(World& world, LookForPending look, Duration timeout,
                                         const Output& output) {
    const MonoTime began = world.mono_now();
    Progress progress(output, "waiting", 0);
    // Only a new low is progress, so a count that goes up and down cannot keep this going.
    std::uint64_t fewest = UINT64_MAX;
    for (MonoTime due = began + timeout;; co_await world.sleep_for(kLookForPendingEvery)) {
        const Result<admin::PendingList> list = co_await look();
        if (!list && list.error().code == Errc::kInvalid) {
            co_return fail(Errc::kInvalid,
                           "the change has been made, but this node cannot say how far it "
                           "has got: " +
                               list.error().detail);
        }
        if (list && list->pending.empty()) {
            co_return Result<void>();
        }
        const MonoTime now = world.mono_now();
        if (list) {
            std::uint64_t left = 0;
            for (const admin::Pending& each : list->pending) {
                left += each.count;
            }
            due = left < fewest ? now + timeout : due;
            fewest = std::min(fewest, left);
        }
        const std::string missing = list ? pending_text(*list) : list.error().detail;
        progress.say(missing, now - began);
        if (now >= due) {
            co_return fail(Errc::kUnknown,
                           "no progress for {}: {}. The change has been made, and goes on by "
                           "itself; see `distkv cluster status`, or wait longer with --timeout",
                           exact_text(timeout), missing);
        }
    }
}

Task<Result<void>> wait_if_wanted(const AdminClient& client, std::optional<std::string> keyspace,
                                  const WaitOptions& options, const Output& output) {
    if (!options.is_wanted) {
        co_return Result<void>();
    }
    const MonoTime began = client.world().mono_now();
    // A copy that is younger than this wait has all that was written before it.
    const auto look = [&] {
        const auto waited_ms = (client.world().mono_now() - began) / std::chrono::milliseconds(1);
        return client.ask(admin::kListPending, {keyspace, static_cast<std::uint64_t>(waited_ms)});
    };
    co_return co_await await_nothing_pending(client.world(), look, options.timeout, output);
}

}  // namespace distkv::cli
