#include "commands/source.h"

#include "crdt/liveness.h"

namespace distkv::commands {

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

}  // namespace distkv::commands
