#include "commands/source.h"

#include "commands/collections/collection.h"
#include "commands/collections/index.h"
#include "crdt/liveness.h"

namespace distkv::commands {

// The type is the one under whose tag the first element shows.
base::Result<void> count_by_index(Source& source, const model::KeyName& name,
                                  crdt::KeyState& core) {
    using enum crdt::Type;
    Workspace keys(source);
    OpenKey key{.name = name, .header = crdt::header_of(core), .had_elements = true};
    Index index(keys, key);
    const Index::Node root = TRY(index.read(Index::kRoot));
    std::uint64_t count = 0;
    for (const Index::Entry& entry : root.entries) {
        count += entry.count;
    }
    if (count == 0) {
        return {};
    }
    const base::ByteView first = TRY(index.range(0, 1)).front();
    for (const crdt::Type type : {kAddWinsSet, kSortedSet, kList, kMap, kStream}) {
        const base::ByteView element = element_of(type, first);
        const Part& part = *TRY(keys.part(key, crdt::tag_of(type), element));
        if (!crdt::shows(part.cells, crdt::tag_of(type), element, key.header)) {
            continue;
        }
        core.summary.live[static_cast<std::size_t>(type)] = count;
        for (const auto& [field, loaded] : key.parts) {
            for (const crdt::Effect& each : loaded.cells.all()) {
                core.summary.written.raise(each.cell.dot);
            }
        }
        return {};
    }
    return base::fail(base::Errc::kCorrupt, "an element of an index is missing");
}

base::Result<crdt::KeyState> WholeKeys::core(model::KeyName& name) {
    const crdt::KeyState& whole = *TRY(find_(name.key));
    crdt::KeyState core;
    core.summary = whole.summary;
    core.whole = false;
    for (const crdt::Effect& cell : whole.all()) {
        if (crdt::has_element(cell.field.tag)) {
            break;
        }
        core.put(cell);
    }
    return core;
}

base::Result<crdt::KeyState> WholeKeys::element(const model::KeyName& name, crdt::Tag tag,
                                                base::ByteView element) {
    const crdt::KeyState& whole = *TRY(find_(name.key));
    crdt::KeyState cells;
    for (std::optional each = tag; each; each = crdt::amount_tag(*each)) {
        for (const crdt::Effect& cell : whole.group(*each, element)) {
            cells.put(cell);
        }
    }
    return cells;
}

std::unexpected<base::Error> needs_one_partition() {
    return base::fail(base::Errc::kInvalid,
                      "ERR scripts and MULTI can list or count keys only in a keyspace of one "
                      "partition, and not after BEGIN or ASOF; send the command alone, or SELECT "
                      "one of the databases 1 to 15");
}

}  // namespace distkv::commands
