#include "http/fields.h"

#include "base/suggestion.h"

namespace distkv::http {

using wire::Json;

namespace {

// wire::Json has no accessor for signed and fractional numbers.
template <class Number>
Result<void> read_number(const Json& json, Number& value, const char* otherwise) {
    const std::string text = json.line();
    const char* const end = text.data() + text.size();
    const auto [stop, error] = std::from_chars(text.data(), end, value);
    return error == std::errc() && stop == end ? Result<void>() : fail(Errc::kInvalid, otherwise);
}

// The schema of T, given that of std::optional<T>; any other is returned as it is.
Json without_null(const Json& schema) {
    const Json* const either = schema.find("anyOf");
    return either != nullptr && either->items()->back().line() == type_schema("null").line()
               ? either->items()->front()
               : schema;
}

}  // namespace

Field maybe(Field field) {
    field.kind = Field::Kind::kOptional;
    return field;
}

Field in_query(Field field, std::string_view example) {
    field.kind = Field::Kind::kQuery;
    field.example = example;
    return field;
}

Field inlined(Field field) {
    field.kind = Field::Kind::kInlined;
    return field;
}

Field one_of(Field field, std::string_view choices) {
    field.choices = choices;
    return field;
}

Field between(Field field, std::uint64_t min, std::uint64_t max) {
    field.min = min;
    field.max = max;
    return field;
}

Json write_object(const Fields& fields) {
    Json::Object members;
    for (const Field& field : fields) {
        if (field.kind != Field::Kind::kRequired && field.shape->is_absent(field.value)) {
            continue;
        }
        Json value = field.shape->write(field.value);
        if (field.kind == Field::Kind::kInlined) {
            members.insert(members.end(), value.members()->begin(), value.members()->end());
        } else {
            members.emplace_back(field.name, std::move(value));
        }
    }
    return members;
}

Result<void> read_object(const Json& json, const Fields& fields) {
    if (json.members() == nullptr) {
        return fail(Errc::kInvalid, "must be a JSON object");
    }
    for (const Field& field : fields) {
        const Json* const member = json.find(field.name);
        if (field.kind == Field::Kind::kInlined) {
            if (member != nullptr || !field.shape->is_absent(field.value)) {
                TRY(field.shape->read(json, field.value));
            }
        } else if (member != nullptr) {
            if (const auto read = field.shape->read(*member, field.value); !read) {
                return fail(Errc::kInvalid, "{}: {}", field.name, read.error().detail);
            }
        } else if (field.kind == Field::Kind::kRequired) {
            return fail(Errc::kInvalid, "{}: is required", field.name);
        }
    }
    return {};
}

Json field_schema(const Field& field) {
    const Json plain = field.shape->schema();
    Json::Object all =
        *(field.kind == Field::Kind::kRequired ? plain : without_null(plain)).members();
    if (!field.choices.empty()) {
        Json::Array choices;
        for (const auto word : std::views::split(field.choices, ' ')) {
            choices.emplace_back(std::string_view(word));
        }
        all.emplace_back("enum", std::move(choices));
    }
    const bool is_list = plain.find("items") != nullptr;
    if (field.min != 0 || field.max != 0) {
        all.emplace_back(is_list ? "minItems" : "minimum", field.min);
    }
    if (field.max != 0) {
        all.emplace_back(is_list ? "maxItems" : "maximum", field.max);
    }
    if (!field.help.empty()) {
        all.emplace_back("description", field.help);
    }
    if (!field.example.empty()) {
        const auto parsed = wire::parse_json(field.example);
        all.emplace_back("examples", Json::Array{parsed ? *parsed : Json(field.example)});
    }
    return all;
}

Json object_schema(const Fields& fields) {
    Json::Object properties;
    Json::Array required;
    for (const Field& field : fields) {
        if (field.kind != Field::Kind::kInlined) {
            properties.emplace_back(field.name, field_schema(field));
            if (field.kind == Field::Kind::kRequired) {
                required.emplace_back(field.name);
            }
            continue;
        }
        const Json inner = without_null(field.shape->schema());
        properties.append_range(*inner.find("properties")->members());
        if (!field.shape->is_absent(field.value)) {
            required.append_range(*inner.find("required")->items());
        }
    }
    return Json::Object{{"type", "object"},
                        {"required", std::move(required)},
                        {"properties", std::move(properties)}};
}

Result<std::size_t> read_choice(const Json& json, Choices choices) {
    const auto found = std::ranges::find(choices, plain_text(json));
    if (found == choices.end()) {
        return fail(Errc::kInvalid, "must be {}, not '{}'",
                    alternatives({choices.begin(), choices.end()}), plain_text(json).substr(0, 64));
    }
    return static_cast<std::size_t>(found - choices.begin());
}

Json choice_schema(Choices choices) {
    return Json::Object{{"type", "string"}, {"enum", Json::Array(choices.begin(), choices.end())}};
}

Result<void> read_plain(const Json& json, bool& value) {
    value = json.yes().value_or(false);
    return json.yes() ? Result<void>() : fail(Errc::kInvalid, "must be true or false");
}

Result<void> read_plain(const Json& json, std::uint64_t& value) {
    return read_number(json, value, "must be a whole number");
}

Result<void> read_plain(const Json& json, std::int64_t& value) {
    return read_number(json, value, "must be an integer");
}

Result<void> read_plain(const Json& json, double& value) {
    return read_number(json, value, "must be a number");
}

Result<void> read_plain(const Json& json, std::string& value) {
    if (json.text() == nullptr) {
        return fail(Errc::kInvalid, "must be a string");
    }
    value = *json.text();
    return {};
}

Json type_schema(std::string_view type) {
    Json::Object schema{{"type", type}};
    // Without a format, generated clients would use 32 bits.
    if (type == "integer" || type == "number") {
        schema.emplace_back("format", type == "integer" ? "int64" : "double");
    }
    return schema;
}

// Both compilers end the signature with "T = distkv::admin::NodeInfo]".
Json struct_schema(const Fields& fields, std::string_view signature) {
    const std::string_view type = signature.substr(0, signature.rfind(']'));
    return titled(type.substr(type.find_last_of(": ") + 1), object_schema(fields));
}

Json titled(std::string_view title, const Json& schema) {
    Json::Object all = *schema.members();
    all.emplace(all.begin(), "title", title);
    return all;
}

Json list_schema(Json item) {
    return Json::Object{{"type", "array"}, {"items", std::move(item)}};
}

Json either_schema(Json one, Json other) {
    return Json::Object{{"anyOf", Json::Array{std::move(one), std::move(other)}}};
}

bool is_null(const Json& json) {
    return json.members() == nullptr && json.items() == nullptr && json.line() == "null";
}

std::string plain_text(const Json& json) {
    if (json.items() == nullptr) {
        return json.text() != nullptr ? *json.text() : is_null(json) ? "" : json.line();
    }
    std::string list;
    for (const Json& item : *json.items()) {
        list += (list.empty() ? "" : ", ") + plain_text(item);
    }
    return list;
}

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
