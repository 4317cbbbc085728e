#include "commands/source.h"

#include "commands/collections/lifetimes.h"
#include "commands/workspace.h"
#include "crdt/liveness.h"

namespace distkv::commands {

// Reading a root that is not in memory spoils the workspace. The loop still asks for all roots, so
// that they are loaded together.
Result<void> count_by_index(Source& source, const model::KeyName& name, crdt::KeyState& core) {
    using enum crdt::Type;
    Workspace keys(source);
    OpenKey key{.name = name, .had_elements = true};
    for (const crdt::Type type : {kRemoveWinsSet, kAddWinsSet, kSortedSet, kList, kMap, kStream}) {
        core.summary.live[static_cast<std::size_t>(type)] +=
            Index(keys, key, type).size().value_or(0);
    }
    if (core.summary.of(kMap) > 0) {
        core.summary.expiring = TRY(Lifetimes(keys, key).summarize());
    }
    for (const auto& [field, loaded] : key.parts) {
        for (const crdt::Effect& each : loaded.cells.all()) {
            core.summary.written.raise(each.cell.dot);
        }
    }
    return keys.check_unspoiled();
}

Result<void> WholeKeys::core(model::KeyName& name, crdt::KeyState& into) {
    const crdt::KeyState& whole = *TRY(find_(name.key));
    into.summary = whole.summary;
    into.whole = false;
    for (const crdt::Effect& cell : whole.all()) {
        if (crdt::has_element(cell.field.tag)) {
            break;
        }
        into.put(cell);
    }
    return {};
}

Result<void> WholeKeys::element(const model::KeyName& name, crdt::Tag tag, ByteView element,
                                crdt::KeyState& into) {
    const crdt::KeyState& whole = *TRY(find_(name.key));
    for (std::optional each = tag; each; each = crdt::amount_tag(*each)) {
        for (const crdt::Effect& cell : whole.group(*each, element)) {
            into.put(cell);
        }
    }
    return {};
}

std::unexpected<Error> cannot_list_keys() {
    return fail(Errc::kInvalid,
                "ERR scripts and MULTI cannot list or count keys after BEGIN or ASOF, in a "
                "snapshot, in an active keyspace of several partitions, or in a keyspace with "
                "children; send the command alone");
}

}  // namespace distkv::commands
