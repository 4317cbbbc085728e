#include "workloads/support/replayed.h"

#include "model/slot.h"

namespace distkv::workloads {

using wire::RespValue;

const RespValue& member_of(const RespValue& map, std::string_view name) {
    static const RespValue kNull;
    for (std::size_t i = 0; i + 1 < map.items.size(); i += 2) {
        if (map.items[i].text == name) {
            return map.items[i + 1];
        }
    }
    return kNull;
}

Hlc stamp_of(const RespValue& text) {
    return time::parse_hlc(text.text).value();
}

void Replayed::apply(const RespValue& change) {
    if (member_of(change, "whole").integer == 1) {
        *this = {.is_known = true};
    }
    type = member_of(change, "type").text;
    expires = member_of(change, "expires_ms").kind != RespValue::Kind::kNull;
    if (const RespValue& text = member_of(change, "value"); text.kind != RespValue::Kind::kNull) {
        value = text.text;
    }
    for (const RespValue& element : member_of(change, "elements").items) {
        const RespValue& values = element.items.at(1);
        if (element.items.size() > 2) {
            expiring.insert(element.items[0].text);
        } else {
            expiring.erase(element.items[0].text);
        }
        if (values.kind == RespValue::Kind::kNull) {
            elements.erase(element.items[0].text);
        } else {
            elements[element.items[0].text] = values.items.empty() ? "" : values.items[0].text;
        }
    }
}

Words Replayed::read(const std::string& key) const {
    return type == "string"   ? Words{"GET", key}
           : type == "hash"   ? Words{"HGETALL", key}
           : type == "set"    ? Words{"SMEMBERS", key}
           : type == "zset"   ? Words{"ZRANGE", key, "0", "-1", "WITHSCORES"}
           : type == "list"   ? Words{"LRANGE", key, "0", "-1"}
           : type == "stream" ? Words{"XLEN", key}
                              : Words{"EXISTS", key};
}

bool Replayed::equals(const RespValue& found) const {
    if (type == "string") {
        return found.kind != RespValue::Kind::kNull && found.text == value;
    }
    if (found.kind == RespValue::Kind::kInteger) {
        return found.integer == (type == "stream" ? std::ssize(elements) : type != "none");
    }
    const std::size_t step = type == "hash" || type == "zset" ? 2 : 1;
    std::set<std::string> expired = expiring;
    for (std::size_t i = 0; i < found.items.size(); i += step) {
        expired.erase(found.items[i].text);
    }
    if (found.items.size() != step * (elements.size() - expired.size())) {
        return false;
    }
    auto in_order = elements.begin();
    for (std::size_t i = 0; i < found.items.size(); i += step, ++in_order) {
        const std::string& last = found.items[i + step - 1].text;
        const auto own = type == "list" ? in_order : elements.find(found.items[i].text);
        if (own == elements.end() || (type == "zset" ? std::stod(own->second) != std::stod(last)
                                                     : type != "set" && own->second != last)) {
            return false;
        }
    }
    return true;
}

std::map<std::string, Replayed> replay(std::span<const RespValue> changes) {
    std::map<std::string, Replayed> keys;
    for (const RespValue& change : changes) {
        if (const RespValue& slots = member_of(change, "slots"); slots.items.empty()) {
            keys[member_of(change, "key").text].apply(change);
        } else {
            std::erase_if(keys, [&](const auto& at) {
                const auto slot = static_cast<std::int64_t>(model::slot_of(at.first).value);
                return slots.items[0].integer <= slot && slot <= slots.items[1].integer;
            });
        }
    }
    return keys;
}

bool have_all_a_journal(const Testbed& bed) {
    const auto lacks_it = [](const auto& at) {
        const partition::GroupState& state = at.second->now().state;
        return state.keyspace == kDefaultKeyspace && state.journal_ms == 0;
    };
    return bed.up.size() >= bed.run.nodes && std::ranges::none_of(bed.up, [&](const auto& at) {
               return std::ranges::any_of(at.second->store.machines(), lacks_it);
           });
}

}  // namespace distkv::workloads
