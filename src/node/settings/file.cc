// The only file that knows the parser of TOML, which takes seconds to compile.

#include <toml++/toml.h>

#include "node/settings/table.h"

namespace distkv::node {

namespace {

// The parser recurses into tables, and "a.a.a.a" is four tables. With twice this much text, the
// stack of a sanitized build overflows.
constexpr std::size_t kSettingsBytesMax = std::size_t{32} << 10;

Value value_of(const toml::node& node) {
    if (const auto* text = node.as_string()) {
        return text->get();
    }
    if (const auto* number = node.as_integer()) {
        return number->get();
    }
    if (const auto* flag = node.as_boolean()) {
        return flag->get();
    }
    const toml::array* array = node.as_array();
    if (array == nullptr) {
        return OtherValue{};
    }
    std::vector<std::string> list;
    for (const toml::node& item : *array) {
        const auto* text = item.as_string();
        if (text == nullptr) {
            return OtherValue{};
        }
        list.push_back(text->get());
    }
    return list;
}

// `section`: empty, or like "listen."
void collect(const toml::table& table, const std::string& section, std::vector<Said>& said) {
    for (const auto& [key, value] : table) {
        const std::string name = section + std::string(key.str());
        const toml::table* inner = value.as_table();
        if (inner != nullptr && section.empty()) {
            collect(*inner, name + ".", said);
        } else {
            said.push_back({name, value_of(value), key.source().begin.line});
        }
    }
}

}  // namespace

Result<Settings> parse_settings(std::string_view toml_text, const std::string& file,
                                const Environment& environment) {
    if (toml_text.size() > kSettingsBytesMax) {
        return fail(Errc::kInvalid, "{} has {} bytes; the maximum is {}", file, toml_text.size(),
                    kSettingsBytesMax);
    }
    std::vector<Said> said;
    try {
        collect(toml::parse(toml_text), "", said);
    } catch (const toml::parse_error& error) {
        return fail(Errc::kInvalid,

                    "{}:{}: {}; strings need quotes, and docs/examples/node.toml shows the rest",
                    file, error.source().begin.line, error.description());
    }
    // The parser orders them by name, but errors should follow the order of the file.
    std::ranges::sort(said, {}, [](const Said& each) { return std::tie(each.line, each.name); });
    return settle(said, file, environment);
}

}  // namespace distkv::node
