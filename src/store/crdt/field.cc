#include "crdt/field.h"

namespace distkv::crdt {

namespace {

// By Type: its name, and the tag that holds its values.
constexpr std::array<std::pair<std::string_view, Tag>, kTypes> kOfType{{
    {"none", Tag::kHeader},
    {"string", Tag::kRegister},
    {"siblings", Tag::kSiblings},
    {"flag", Tag::kFlag},
    {"hyperloglog", Tag::kSketch},
    {"bounded-counter", Tag::kEscrow},
    {"remove-wins-set", Tag::kStrictMember},
    {"set", Tag::kMember},
    {"zset", Tag::kScore},
    {"list", Tag::kListItem},
    {"hash", Tag::kMapField},
    {"stream", Tag::kStreamPart},
}};

// By the byte of a tag; nullopt if no tag has that byte.
constexpr auto kTypeOfTag = [] {
    std::array<std::optional<Type>, UINT8_MAX + 1> types;
    for (std::size_t type = 0; type < kTypes; ++type) {
        const Tag tag = kOfType[type].second;
        types[std::to_underlying(tag)] = std::optional(static_cast<Type>(type));
        types[std::to_underlying(amount_tag(tag).value_or(tag))] = types[std::to_underlying(tag)];
    }
    for (const Tag tag : {Tag::kSummary, Tag::kRenewal, Tag::kDebris, Tag::kIndex}) {
        types[std::to_underlying(tag)] = std::optional(Type::kNone);
    }
    return types;
}();

}  // namespace

std::string_view name_of(Type type) {
    CHECK(std::to_underlying(type) < kTypes, "a type that has no name");
    return kOfType[std::to_underlying(type)].first;
}

Type type_of(Tag tag) {
    CHECK(is_known(tag), "a tag that has no type");
    return *kTypeOfTag[std::to_underlying(tag)];
}

Tag tag_of(Type type) {
    CHECK(std::to_underlying(type) < kTypes, "a type that has no tag");
    return kOfType[std::to_underlying(type)].second;
}

bool is_known(Tag tag) {
    return kTypeOfTag[std::to_underlying(tag)].has_value();
}

}  // namespace distkv::crdt
