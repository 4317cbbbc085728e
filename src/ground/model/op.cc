#include "model/op.h"

namespace distkv::model {

namespace {

// In the order of Action.
constexpr auto kActionNames = std::to_array<std::string_view>(
    {"get", "get_length", "get_range", "look", "set", "append", "set_range", "increment",
     "increment_real", "get_and_remove", "get_and_expire", "remove", "expire", "reap",
     "get_time_left", "call"});
static_assert(kActionNames.size() == std::variant_size_v<Action>, "every action has a name");

}  // namespace

bool is_wide(const Op& op) {
    const auto* const call = std::get_if<Call>(&op.action);
    return call != nullptr && call->is_wide;
}

bool is_message(const Op& op) {
    const auto* const call = std::get_if<Call>(&op.action);
    return call != nullptr && !call->words.empty() &&
           (call->words[0] == "publish" || call->words[0] == "spublish");
}

bool writes(const Action& action) {
    if (const auto* const call = std::get_if<Call>(&action)) {
        return call->writes;
    }
    const auto reads = [](const auto& each) {
        using Kind = std::decay_t<decltype(each)>;
        return std::is_same_v<Kind, Get> || std::is_same_v<Kind, GetLength> ||
               std::is_same_v<Kind, GetRange> || std::is_same_v<Kind, Look> ||
               std::is_same_v<Kind, GetTimeLeft>;
    };
    return !std::visit(reads, action);
}

bool needs_room(const Action& action) {
    if (const auto* const call = std::get_if<Call>(&action)) {
        return call->needs_room;
    }
    return writes(action) && !std::holds_alternative<Remove>(action) &&
           !std::holds_alternative<GetAndRemove>(action) &&
           !std::holds_alternative<Expire>(action) &&
           !std::holds_alternative<GetAndExpire>(action) && !std::holds_alternative<Reap>(action);
}

std::string_view name_of(const Action& action) {
    return kActionNames.at(action.index());
}

CallWords CallWords::of(std::span<const ByteView> words) {
    std::size_t bytes = words.size_bytes();
    for (const ByteView word : words) {
        bytes += word.size();
    }
    // An array of numbers has the alignment of the views, and is not filled with zeros first.
    auto block = std::make_shared_for_overwrite<std::size_t[]>((bytes / sizeof(std::size_t)) + 1);
    auto* const views = reinterpret_cast<ByteView*>(block.get());
    char* next = reinterpret_cast<char*>(views + words.size());
    for (std::size_t i = 0; i < words.size(); ++i) {
        next += std::construct_at(views + i, next, words[i].copy(next, words[i].size()))->size();
    }
    CallWords made;
    made.first_ = {std::move(block), views};
    made.count_ = words.size();
    return made;
}

}  // namespace distkv::model
