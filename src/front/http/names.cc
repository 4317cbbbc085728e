#include "http/names.h"

#include "base/suggestion.h"

namespace distkv::http {

std::string alternatives(const std::vector<std::string>& names) {
    std::string all;
    for (std::size_t i = 0; i < names.size(); ++i) {
        all.append(i == 0 ? "" : i + 1 < names.size() ? ", " : " or ").append(names[i]);
    }
    return all;
}

Error unknown_name(std::string_view kind, std::string_view name,
                   const std::vector<std::string>& known) {
    const std::string near = base::suggestion(name, known);
    const std::string advice = !near.empty()   ? near
                               : known.empty() ? "there are none"
                                               : "use " + alternatives(known);
    return {Errc::kInvalid, fmt::format("unknown {} '{}'; {}", kind, name.substr(0, 64), advice)};
}

Error repeated_name(std::string_view kind, std::string_view name) {
    return {Errc::kInvalid, fmt::format("{} '{}' is given twice; give it once", kind, name)};
}

Result<void> check_members(const wire::Json& body, const std::vector<std::string>& known) {
    if (body.members() == nullptr) {
        return fail(Errc::kInvalid, "the body must be a JSON object");
    }
    for (const auto& [name, value] : *body.members()) {
        if (std::ranges::count(known, name) == 0) {
            return std::unexpected(unknown_name("member", name, known));
        }
        if (body.find(name) != &value) {
            return std::unexpected(repeated_name("member", name));
        }
    }
    return {};
}

}  // namespace distkv::http
