#include "wire/http/entity_tag.h"

namespace distkv::wire {
namespace {

bool is_tag_byte(char byte) {
    const auto value = static_cast<unsigned char>(byte);
    return value > ' ' && value != 0x7f && byte != '"';
}

std::unexpected<Error> no_list() {
    return fail(Errc::kInvalid,
                "expected \"*\" or entity tags in double quotes, with commas between");
}

// Takes the first tag off `rest`. A tag may contain commas, so a list cannot be split at them.
Result<EntityTag> take_tag(ByteView& rest) {
    EntityTag tag{.weak = rest.starts_with("W/")};
    rest.remove_prefix(tag.weak ? 2 : 0);
    const std::size_t end = rest.starts_with('"') ? rest.find('"', 1) : ByteView::npos;
    if (end == ByteView::npos) {
        return no_list();
    }
    tag.opaque = rest.substr(1, end - 1);
    if (!std::ranges::all_of(tag.opaque, is_tag_byte)) {
        return no_list();
    }
    rest.remove_prefix(end + 1);
    return tag;
}

}  // namespace

Bytes to_text(const EntityTag& tag) {
    CHECK(std::ranges::all_of(tag.opaque, is_tag_byte));
    return (tag.weak ? "W/\"" : "\"") + Bytes(tag.opaque) + '"';
}

bool EntityTags::match_strongly(const EntityTag& current) const {
    return any || (!current.weak && std::ranges::find(tags, current) != tags.end());
}

bool EntityTags::match_weakly(const EntityTag& current) const {
    return any || std::ranges::find(tags, current.opaque, &EntityTag::opaque) != tags.end();
}

Result<EntityTags> parse_entity_tags(ByteView list) {
    EntityTags parsed{.any = trimmed(list) == "*"};
    bool separated = true;
    ByteView rest = parsed.any ? ByteView() : trimmed(list);
    while (!rest.empty()) {
        if (rest.starts_with(',')) {
            separated = true;
            rest = trimmed(rest.substr(1));
            continue;
        }
        if (!std::exchange(separated, false)) {
            return no_list();
        }
        if (parsed.tags.size() == base::limits::kHttpEntityTagsMax) {
            return fail(Errc::kInvalid, "at most " +
                                            std::to_string(base::limits::kHttpEntityTagsMax) +
                                            " entity tags are allowed");
        }
        parsed.tags.push_back(TRY(take_tag(rest)));
        rest = trimmed(rest);
    }
    return !parsed.any && parsed.tags.empty() ? Result<EntityTags>(no_list())
                                              : Result<EntityTags>(std::move(parsed));
}

Result<std::optional<EntityTags>> find_entity_tags(HttpFields fields, ByteView name) {
    std::optional<EntityTags> all;
    for (const HttpField& field : fields) {
        if (!same_name(field.name, name)) {
            continue;
        }
        EntityTags tags = TRY(parse_entity_tags(field.value));
        if (!all) {
            all = std::move(tags);
            continue;
        }
        if (all->any || tags.any) {
            return no_list();  // "*" stands alone.
        }
        all->tags.insert(all->tags.end(), tags.tags.begin(), tags.tags.end());
    }
    return all;
}

}  // namespace distkv::wire
