// Reads every replica of the active keyspace at the end, long after the last write. It must be
// *clean*: no dead cell, no expired key, no debris and no backlog is left.

#include "crdt/liveness.h"
#include "crdt/merge.h"
#include "model/hidden.h"
#include "workloads/support/merged_keyspace.h"

namespace distkv::workloads {

using crdt::KeyState;
using crdt::Tag;

namespace {

constexpr Duration kSearchedBeforeEnd = 2s;
constexpr Duration kReapedWithin = 30s;

// Returns what should be gone, or nothing. All regions have the writes in `seen`.
std::string dead_part_of(const KeyState& key, const model::VersionVector& seen, Hlc reaped) {
    const crdt::Header header = crdt::header_of(key);
    if (crdt::has_debris(key) || header.expired(reaped)) {
        return "debris or an expired value";
    }
    bool shows = false;
    bool needs_header = false;
    for (KeyState::Group rest = key.all(); !rest.empty();) {
        const KeyState::Group group = crdt::first_group(rest);
        rest = rest.subspan(group.size());
        const Tag tag = group.front().field.tag;
        if (tag == Tag::kHeader || tag == Tag::kIndex) {
            continue;
        }
        if (!crdt::shows(group, header) || !crdt::garbage(group, header, seen).empty()) {
            return fmt::format("a dead cell with the tag {:#x}", static_cast<int>(tag));
        }
        shows = true;
        needs_header = needs_header || std::ranges::any_of(group, [&](const crdt::Effect& each) {
                           return header.cleared.covers(each.cell.dot);
                       });
    }
    return !shows                                                      ? "rows, but no value"
           : !needs_header && !crdt::header_garbage(key, seen).empty() ? "a needless header"
                                                                       : "";
}

// A primary keyspace leaves a covered cell until its element goes, and a header until its key does.
std::string strays_of(const KeyState& key, Hlc reaped) {
    const crdt::Header header = crdt::header_of(key);
    const auto is_stray = [&](const crdt::Effect& each) {
        const auto& [tag, element, owner] = each.field;
        return crdt::has_element(tag) && tag != Tag::kIndex &&
               !crdt::shows(key, tag, element, header);
    };
    return key.summary.has_strays || std::ranges::any_of(key.all(), is_stray) ? "strays"
           : crdt::has_debris(key) || crdt::type_at(key, header, reaped) == crdt::Type::kNone
               ? "debris, or rows and no value"
               : "";
}

std::string cells_text(const KeyState& key) {
    constexpr std::size_t kNamedCellsMax = 8;
    const crdt::Summary& summary = key.summary;
    std::string text = fmt::format("; written up to {}, merged at {}, {} bytes{}{}",
                                   to_string(summary.written.newest()), to_string(summary.merged),
                                   summary.bytes, summary.uncounted ? ", uncounted cells" : "",
                                   summary.has_strays ? ", strays" : "");
    for (const auto& [field, cell] : key.all() | std::views::take(kNamedCellsMax)) {
        text += fmt::format("; tag {:#x}, kind {} at {}", static_cast<int>(field.tag),
                            static_cast<int>(cell.kind), to_string(cell.dot));
    }
    return text;
}

class DeadCells final : public Workload {
public:
    using Workload::Workload;

    void start_on_reactor(world::Scope& tasks, node::Running& running) override {
        tasks.spawn("dead_cells", search(running));
    }

    void check() override {
        if (!found_.empty()) {
            bed_.violate(fmt::format("{}; {} such findings", found_.front(), found_.size()));
        }
    }

private:
    Task<void> search(node::Running& running) {
        co_await running.world.sleep_for(bed_.time_until(run_.length - kSearchedBeforeEnd));
        for (const GroupId group : running.host.groups()) {
            const partition::StoreMachine* const machine = running.store.find(group);
            if (machine != nullptr && machine->now().state.may_have_conflicts() &&
                running.directory.state().find(group) != nullptr) {
                co_await search(running, group, machine->now());
            }
        }
    }

    Task<void> search(node::Running& running, GroupId group, partition::Record record) {
        const auto note = [&](std::string_view what) {
            found_.push_back(fmt::format("group {} on node {} is not clean: {}", group,
                                         running.world.node(), what));
        };
        if (record.peering.backlog.kept < record.peering.backlog.end) {
            note("it has a backlog");
        }
        if (record.peering.renewals > 0) {
            note("it has elements to restore");
        }
        const auto reaped = Hlc::at(sim::true_wall(bed_.planet.stage().now()) - kReapedWithin);
        const Result<KeyStates> keys = co_await all_keys_of(running.store, record.state);
        if (!keys) {
            note(keys.error().detail);
            co_return;
        }
        for (const auto& [name, key] : *keys) {
            const std::string dead =
                model::hidden_kind(name) == model::Hidden::kBacklog ? "a piece of a backlog"
                : record.state.was_active ? strays_of(key, reaped)
                                          : dead_part_of(key, record.seen, reaped);
            if (!dead.empty()) {
                note(fmt::format("{} has {}{}", name, dead, cells_text(key)));
            }
        }
        searched_ += keys->size();
    }

    std::vector<std::string> found_;
    std::uint64_t& searched_ = bed_.counter("keys searched for dead cells");
};

}  // namespace

std::unique_ptr<Workload> make_dead_cells(Testbed& bed) {
    return std::make_unique<DeadCells>(bed);
}

}  // namespace distkv::workloads
