#include "node/clients/children.h"

#include "commands/coordination/sagas.h"
#include "commands/scripts.h"
#include "commands/table.h"
#include "commands/words.h"
#include "world/scope.h"
namespace distkv::node {

using model::Op;

namespace {

model::Context for_member(model::Context context, KeyspaceId keyspace) {
    context.keyspace = keyspace;
    return context;
}

service::ScanPage served_page(model::ScanPage found) {
    service::ScanPage page{.keys = {}, .at = found.at};
    page.keys.reserve(found.keys.size());
    for (model::ScannedKey& each : found.keys) {
        page.keys.push_back({.key = std::move(each.key), .type = each.type});
    }
    return page;
}

// Refuses a saga that passes a key of a pinned child to a script as a plain argument. That step
// would fail anyway, but by then the saga's own keyspace would have stored it with its values,
// outside the regions to which the key is pinned.
Result<void> check_saga_arguments(const directory::State& state, KeyspaceId parent, const Op& op) {
    const auto* const call = std::get_if<model::Call>(&op.action);
    if (call == nullptr || call->words.size() != 6 || call->words[0] != "saga" ||
        call->words[3] != "begin") {
        return {};
    }
    const std::vector<Op> steps = TRY(commands::decode_saga_steps(call->words.back()));
    for (const Op& step : steps) {
        if (!commands::is_script(step)) {
            continue;
        }
        // commands/scripts.h says which words stand around the arguments.
        const auto& words = std::get<model::Call>(step.action).words;
        const std::size_t after = words[0].starts_with("fcall") ? 2 : 1;
        for (std::size_t i = 3; i + after < words.size(); ++i) {
            const KeyspaceId its = state.holder_of(parent, words[i]);
            if (its != parent && its != state.holder_of(parent, op.key) &&
                state.find(its)->pin.is_set()) {
                return commands::refuse(
                    fmt::format("CROSSPREFIX an argument of a script has the prefix of the pinned "
                                "keyspace '{}', and the saga would store it elsewhere; give the "
                                "saga's id that prefix too",
                                state.find(its)->name));
            }
        }
    }
    return {};
}

}  // namespace

Result<KeyspaceId> holder_of(const directory::State& state, KeyspaceId keyspace,
                             std::span<const Op> ops, std::span<const model::Watched> watched) {
    std::optional<KeyspaceId> holder;
    const auto is_elsewhere = [&](ByteView key) {
        if (model::placing_name(key).empty()) {
            return false;
        }
        const KeyspaceId its = state.holder_of(keyspace, key);
        return std::exchange(holder, its).value_or(its) != its;
    };
    const auto leaves = [&](const Op& op) {
        return is_elsewhere(op.key) ||
               (model::is_wide(op) &&
                (std::ranges::any_of(commands::keys_named_by(op), is_elsewhere) ||
                 std::ranges::any_of(commands::keys_of_saga_steps(op), is_elsewhere)));
    };
    if (std::ranges::any_of(ops, leaves) ||
        std::ranges::any_of(watched, is_elsewhere, &model::Watched::key)) {
        return model::crosses_prefixes();
    }
    for (const Op& op : ops) {
        TRY(check_saga_arguments(state, keyspace, op));
    }
    return holder.value_or(keyspace);
}

std::optional<Families::Member> Families::member_from(const model::Context& context,
                                                      std::uint64_t number) const {
    if (number == 0) {
        return Member{0, context.keyspace};
    }
    if (!has_children(context.keyspace, context)) {
        return std::nullopt;
    }
    const auto& children = state_.find(context.keyspace)->children;
    const auto next = children.lower_bound(number);
    return next == children.end() ? std::nullopt : std::optional(Member{next->first, next->second});
}

Task<void> Families::run_part(model::Context context, std::span<const Op> ops,
                              std::vector<std::size_t> places, Outcomes& done) {
    std::vector<Op> own;
    own.reserve(places.size());
    for (const std::size_t place : places) {
        own.push_back(ops[place]);
    }
    Outcomes outcomes = co_await coordinator_.execute_each(std::move(context), own);
    for (std::size_t i = 0; i < places.size(); ++i) {
        done[places[i]] = std::move(outcomes[i]);
    }
}

// Splits the operations by the keyspace that holds their keys, and runs the parts in parallel.
//
// No snapshot covers two keyspaces. So at the levels that read snapshots, the parts run one after
// the other, and each reads at a time no earlier than the part before it. There, only adjacent
// operations share a part, which keeps their order. The keys of a single command are the exception:
// they form one part for each keyspace, or the command could show half of a transaction in that
// keyspace.
Task<Families::Outcomes> Families::run_each(model::Context context, std::span<const Op> ops) {
    const bool is_in_order = consistency::need_of(context).is_snapshot;
    Outcomes done(ops.size(), model::Done{.is_left = true});
    std::vector<std::pair<KeyspaceId, std::vector<std::size_t>>> parts;
    for (std::size_t i = 0; i < ops.size(); ++i) {
        const Result<KeyspaceId> holder = holder_of(state_, context.keyspace, ops.subspan(i, 1));
        if (!holder) {
            done[i] = std::unexpected(holder.error());
            continue;
        }
        const bool joins_only_last = is_in_order && !context.is_one_command && !parts.empty();
        const auto from = joins_only_last ? parts.end() - 1 : parts.begin();
        const auto same = std::find_if(from, parts.end(),
                                       [&](const auto& part) { return part.first == *holder; });
        (same != parts.end() ? *same : parts.emplace_back(*holder, std::vector<std::size_t>()))
            .second.push_back(i);
    }
    world::Scope tasks(world_.scheduler());
    for (const auto& [holder, places] : parts) {
        tasks.spawn("child", run_part(for_member(context, holder), ops, places, done));
        if (is_in_order) {
            co_await tasks.join();
            for (const std::size_t i : places) {
                context.seen = std::max(context.seen, done[i] ? done[i]->at : Hlc{});
            }
            if (model::is_left(done[places.back()])) {
                break;
            }
        }
    }
    co_await tasks.join();
    co_return done;
}

// Returns some keys from a random place. It begins in a random member of the family, skips those
// that are pinned to other regions, and tries the next while it finds no keys.
Task<Result<service::ScanPage>> Families::scan_anywhere(model::Context context,
                                                        std::size_t keys_max) {
    std::vector<KeyspaceId> members{context.keyspace};
    for (auto one = member_from(context, 1); one; one = member_from(context, one->number + 1)) {
        if (coordinator_.border().admits(world_.node(), one->keyspace)) {
            members.push_back(one->keyspace);
        }
    }
    const std::size_t first = members.size() == 1 ? 0 : world_.rng().below(members.size());
    model::ScanPage found;
    for (std::size_t i = 0; i < members.size() && found.keys.empty(); ++i) {
        found = CO_TRY(co_await coordinator_.scan_around(
            for_member(context, members[(first + i) % members.size()]),
            {world_.rng().below(model::kSlots)}, keys_max));
    }
    co_return served_page(std::move(found));
}

Task<Result<service::ScanPage>> Families::scan(model::Context context, service::ScanFrom from,
                                               bool is_by_position) {
    if (from.is_anywhere) {
        co_return co_await scan_anywhere(std::move(context), from.keys_max);
    }
    constexpr std::uint64_t kChildBits = model::kChildrenMax << model::kChildShift;
    const std::uint64_t number = (from.cursor & kChildBits) >> model::kChildShift;
    const std::optional<Member> member = member_from(context, number);
    service::ScanPage page;
    if (!member) {  // It has been dropped.
        co_return page;
    }
    if (member->number > 0 && from.may_leave_out &&
        !coordinator_.border().admits(world_.node(), member->keyspace)) {
        page.left_out = {state_.find(member->keyspace)->prefix};
    } else {
        const model::ScanPlace place{member->number == number ? from.cursor & ~kChildBits : 0};
        model::Scan scan{.context = for_member(context, member->keyspace),
                         .from = place,
                         .keys_min = from.keys_max,
                         .hidden = from.hidden,
                         .is_for_copy = from.is_for_copy,
                         .is_by_position = is_by_position};
        model::ScanPage found = CO_TRY(co_await coordinator_.scan(std::move(scan)));
        const std::optional<model::ScanPlace> next = found.next;
        page = served_page(std::move(found));
        if (next) {
            page.next = next->word | member->number << model::kChildShift;
            co_return page;
        }
    }
    if (const auto later = member_from(context, member->number + 1); later && !from.is_for_copy) {
        page.next = later->number << model::kChildShift;
    }
    co_return page;
}

Task<Result<Hlc>> Families::walk_keys(model::Context context, service::Scans::TakeKey take) {
    Hlc newest;
    for (auto one = member_from(context, 0); one; one = member_from(context, one->number + 1)) {
        const Hlc at =
            CO_TRY(co_await coordinator_.walk_keys(for_member(context, one->keyspace), take));
        newest = std::max(newest, at);
    }
    co_return newest;
}

Task<Result<model::KeyCount>> Families::count_keys(model::Context context) {
    model::KeyCount sum;
    for (auto one = member_from(context, 0); one; one = member_from(context, one->number + 1)) {
        const model::KeyCount count =
            CO_TRY(co_await coordinator_.count_keys(for_member(context, one->keyspace)));
        sum.keys += count.keys;
        sum.at = std::max(sum.at, count.at);
        sum.usage.expiring += count.usage.expiring;
        sum.usage.bytes += count.usage.bytes;
        sum.usage.evicted += count.usage.evicted;
        if (context.only_region != model::RegionId{}) {
            // A feed asks for this count, and it leaves out the children, which may not be in that
            // region.
            break;
        }
    }
    co_return sum;
}

Task<Result<Hlc>> Families::flush(model::Context context) {
    for (auto one = member_from(context, 0); one; one = member_from(context, one->number + 1)) {
        CO_TRY(coordinator_.border().check_here(one->keyspace));
    }
    Hlc newest;
    for (auto one = member_from(context, 0); one; one = member_from(context, one->number + 1)) {
        const Result<Hlc> at = co_await coordinator_.clear(for_member(context, one->keyspace));
        if (!at && one->number > 0) {
            co_return fail(Errc::kUnknown, "some keys were deleted; " + at.error().detail);
        }
        newest = std::max(newest, CO_TRY(at));
    }
    co_return newest;
}

}  // namespace distkv::node
