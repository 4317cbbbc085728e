#include "service/audit_log.h"

namespace distkv::service {

namespace {

constexpr Duration kRepeatsWithin = std::chrono::minutes(1);

bool is_power_of_ten(std::uint64_t number) {
    return number == 1 || (number % 10 == 0 && is_power_of_ten(number / 10));
}

void drop_one_of_busiest_user(std::deque<AuditEntry>& newest_first) {
    std::map<ByteView, std::size_t> counts;
    std::size_t most = 0;
    auto oldest = newest_first.begin();
    for (auto each = oldest; each != newest_first.end(); ++each) {
        if (const std::size_t count = ++counts[each->user]; count >= most) {
            most = count;
            oldest = each;
        }
    }
    newest_first.erase(oldest);
}

}  // namespace

ByteView AuditEntry::kind_name() const {
    constexpr ByteView kNames[] = {"login", "refusal", "act"};
    return kNames[kind];
}

void AuditLog::note(AuditEntry entry) {
    entry.object.resize(std::min(entry.object.size(), kObjectBytesMax));
    const auto work = [entry](AuditLog& there) { there.add(entry); };
    if (entry.kind == AuditEntry::kRefusal) {
        reactors_.tell_all(work, world::IfFull::kDrop);
    } else {
        reactors_.tell(world::kFirstReactor, work);
    }
}

void AuditLog::add(AuditEntry entry) {
    ++totals_.at(entry.kind);
    entry.first = entry.last = world_.wall_now();
    std::deque<AuditEntry>& latest = latest_.at(entry.kind);
    const auto same = std::ranges::find_if(latest, [&entry](const AuditEntry& each) {
        return (entry.kind != AuditEntry::kAct || entry.is_step) &&
               entry.last - each.first < kRepeatsWithin && each.user == entry.user &&
               each.what == entry.what && each.object == entry.object &&
               host_of_peer(each.peer) == host_of_peer(entry.peer);
    });
    if (same == latest.end()) {
        entry.id = next_id_++;
    } else {
        entry.id = same->id;
        entry.count = same->count + 1;
        entry.first = same->first;
        latest.erase(same);
    }
    if (keep && is_power_of_ten(entry.count)) {
        const auto left_out = entry.kind == AuditEntry::kRefusal
                                  ? refusals_[entry.user].admit(world_.mono_now())
                                  : std::optional<std::uint64_t>(0);
        if (left_out) {
            keep(entry, *left_out);
        }
    }
    latest.push_front(std::move(entry));
    if (latest.size() > kEntriesMax) {
        drop_one_of_busiest_user(latest);
    }
}

}  // namespace distkv::service
