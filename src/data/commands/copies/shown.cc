#include "commands/copies/shown.h"

#include "base/digits.h"
#include "commands/streams/stream.h"
#include "crdt/elements.h"
#include "crdt/types/sketch.h"

namespace distkv::commands {

using crdt::Type;

std::vector<ShownElement> shown_elements(const model::Change& change) {
    const auto type = static_cast<Type>(change.type);
    std::vector<ShownElement> all;
    for (const auto& [name, value, expires_ms] : change.elements) {
        ShownElement shown{.name = type == Type::kList ? base::hex(name) : name,
                           .is_removed = !value,
                           .expires_ms = expires_ms};
        if (type == Type::kStream) {
            const Result<EntryId> id = id_at_end_of(name);
            if (!name.starts_with('x') || !id) {
                continue;
            }
            shown.name = id->text();
            if (const auto words = fields_and_values_in(value ? *value : ByteView())) {
                shown.values = {words->begin(), words->end()};
            }
        } else if (value && type == Type::kSortedSet) {
            shown.values = {fmt::format("{}", crdt::decode_score(*value))};
        } else if (value &&
                   (type == Type::kMap || type == Type::kList || type == Type::kSiblings)) {
            shown.values = {*value};
        }
        all.push_back(std::move(shown));
    }
    return all;
}

model::MaybeBytes shown_text(const model::Change& change) {
    if (change.value && static_cast<Type>(change.type) == Type::kHyperLogLog) {
        if (const auto sketch = crdt::Sketch::decode(*change.value)) {
            return sketch->to_redis_string();
        }
    }
    return change.value;
}

}  // namespace distkv::commands
