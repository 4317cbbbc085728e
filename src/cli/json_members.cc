#include "cli/json_members.h"

#include "cli/text/number_text.h"

namespace distkv::cli {

using wire::Json;

std::string text_of(const Json& object, std::string_view name) {
    const Json* const found = object.find(name);
    if (found == nullptr) {
        return "";
    }
    const bool is_null = found->line() == "null";
    return found->text() != nullptr ? *found->text() : is_null ? "" : found->line();
}

std::uint64_t number_of(const Json& object, std::string_view name) {
    const Json* const found = object.find(name);
    return found == nullptr ? 0 : found->number().value_or(0);
}

bool is_yes(const Json& object, std::string_view name) {
    const Json* const found = object.find(name);
    return found != nullptr && found->yes().value_or(false);
}

Json::Array items_of(const Json& object, std::string_view name) {
    const Json* const found = object.find(name);
    return found == nullptr || found->items() == nullptr ? Json::Array() : *found->items();
}

std::string list_of(const Json& object, std::string_view name) {
    std::string list;
    for (const Json& item : items_of(object, name)) {
        list += (list.empty() ? "" : ", ") + (item.text() == nullptr ? item.line() : *item.text());
    }
    return list;
}

std::string rpo_text(const Json& object) {
    if (text_of(object, "rpo_ms").empty()) {
        return object.find("rpo_ms") == nullptr ? "" : "unknown";
    }
    const std::uint64_t ms = number_of(object, "rpo_ms");
    const std::string writes = text_of(object, "rpo_writes").empty()
                                   ? "writes unknown"
                                   : counted(number_of(object, "rpo_writes"), "write");
    return ms == 0 ? "0" : grouped(ms) + " ms, " + writes;
}

std::string rpo_cut_off_text(const Json& object) {
    if (object.find("rpo_cut_off_ms") == nullptr) {
        return "";
    }
    const std::uint64_t writes = number_of(object, "rpo_cut_off_writes");
    return grouped(number_of(object, "rpo_cut_off_ms")) + " ms" +
           (writes == 0 ? "" : ", about " + counted(writes, "write"));
}

}  // namespace distkv::cli
