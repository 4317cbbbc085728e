// The layout is in streams/stream.h and streams/group.h.
#include "commands/copies/stream_parts.h"

#include "base/overloaded.h"
#include "commands/streams/fields.h"

namespace distkv::commands::stream_parts {

namespace {

EntryId as_stored(Id id) {
    return {id.ms, id.sequence};
}

Id as_part(EntryId id) {
    return {id.ms, id.sequence};
}

}  // namespace

std::string Id::text() const {
    return as_stored(*this).text();
}

std::vector<model::Change::Element> elements_of(const Part& part) {
    using Elements = std::vector<model::Change::Element>;
    const auto head = [](const Head& one) -> Elements {
        const StreamFacts facts{as_stored(one.last), as_stored(one.deleted_max), one.removed};
        return {{"m", to_stream_value(facts)}};
    };
    const auto entry = [](const Entry& one) -> Elements {
        return {{'x' + as_stored(one.id).bytes(), to_stream_value(one.words, kFieldsAndValues)}};
    };
    const auto group = [](const Group& one) -> Elements {
        const GroupFacts facts{as_stored(one.last), one.entries_read};
        return {{'g' + one.name, to_stream_value(facts)}};
    };
    const auto consumer = [](const Consumer& one) -> Elements {
        return {{'c' + with_length(one.group) + one.name, to_stream_value(one.seen_ms)}};
    };
    const auto pending = [](const Pending& one) -> Elements {
        const PendingEntry stored{as_stored(one.id), one.consumer, one.delivered_ms,
                                  one.deliveries};
        return {{'p' + with_length(one.group) + stored.id.bytes(), to_stream_value(stored)},
                {'o' + with_length(one.group) + with_length(one.consumer) + stored.id.bytes(),
                 to_stream_value(std::monostate())}};
    };
    return std::visit(base::Overloaded{head, entry, group, consumer, pending}, part);
}

Result<std::optional<Part>> part_in(const model::Change::Element& element) {
    if (!element.value || element.name.empty() || ByteView("ios").contains(element.name[0])) {
        return std::nullopt;
    }
    const Bytes& value = *element.value;
    base::Decoder name(ByteView(element.name).substr(1));
    switch (element.name.front()) {
        case 'm': {
            const auto facts = TRY(from_stream_value<StreamFacts>(value));
            return Head{as_part(facts.last_id), as_part(facts.deleted_id_max), facts.removed};
        }
        case 'x': {
            const std::vector<ByteView> words = TRY(fields_and_values_in(value));
            return Entry{as_part(TRY(id_at_end_of(element.name))), {words.begin(), words.end()}};
        }
        case 'g': {
            const auto facts = TRY(from_stream_value<GroupFacts>(value));
            return Group{Bytes(name.rest()), as_part(facts.last_id), facts.entries_read};
        }
        case 'c': {
            const Bytes group(TRY(name.bytes(base::limits::kElementBytesMax)));
            const auto times = TRY(from_stream_value<ConsumerTimes>(value));
            return Consumer{group, Bytes(name.rest()), times.seen_ms};
        }
        case 'p': {
            const Bytes group(TRY(name.bytes(base::limits::kElementBytesMax)));
            const auto entry = TRY(from_stream_value<PendingEntry>(value));
            const auto id = TRY(id_at_end_of(element.name));
            return Pending{group, as_part(id), entry.consumer, entry.delivered_ms,
                           entry.deliveries};
        }
        default:
            return damaged_stream();
    }
}

}  // namespace distkv::commands::stream_parts
