// One list of fields writes a struct as JSON, reads it, and describes it as a JSON Schema:
//
//     struct NodeLoad {
//         base::NodeId node;
//         std::optional<double> share;
//         Fields fields() { return {{"node", node}, {"share", share, "Null if unknown."}}; }
//     };
//
// A field is a bool, a number, an id, a string, an enum with choices_of(), a struct with fields(),
// or a vector or optional of those. An empty optional is null. A missing or mistyped member is an
// error that names it. Unknown members are ignored, so that a newer node can say more.
//
// Some JSON has no struct, such as a page of a feed, or a reply that comes as RESP. It is described
// by the same kind of list, whose fields refer to no member: see has() at the end of this file.
#pragma once

#include "wire/json.h"

namespace distkv::http {

// The operations on a value of one type, with the type erased. Only these few functions are
// compiled for each type, which keeps the build short.
struct Shape {
    wire::Json (*write)(const void* value);
    Result<void> (*read)(const wire::Json& json, void* value);
    wire::Json (*schema)();
    bool (*is_absent)(const void* value);  // Whether it is an empty optional.
};
template <class T>
const Shape& shape_of();

// Refers to a member of a struct, which must outlive it.
struct Field {
    enum class Kind : std::uint8_t { kRequired, kOptional, kQuery, kHeader, kInlined };

    template <class T>
    Field(std::string_view its_name, T& member, std::string_view its_help = {})
        : Field(its_name, &member, shape_of<T>(), its_help) {}
    Field(std::string_view its_name, void* member, const Shape& its_shape,
          std::string_view its_help)
        : name(its_name), help(its_help), value(member), shape(&its_shape) {}

    std::string_view name;
    std::string_view help;
    void* value;
    const Shape* shape;
    Kind kind = Kind::kRequired;
    std::string_view example;
    // These only appear in the schema. The code that reads the value must check them.
    std::string_view choices;  // Separated by blanks.
    std::uint64_t min = 0;     // Of a number, or of the length of a list.
    std::uint64_t max = 0;     // 0: none.
};
using Fields = std::vector<Field>;

// May be missing, and then keeps its default. An empty optional is left out.
Field maybe(Field field);
// The same for a parameter in the query of a request.
Field in_query(Field field, std::string_view example);
// The members of a struct, without an object around them. If the struct is optional, it is there
// when the member with the name of `field` is.
Field inlined(Field field);
Field one_of(Field field, std::string_view choices);
Field between(Field field, std::uint64_t min, std::uint64_t max);

wire::Json write_object(const Fields& fields);
Result<void> read_object(const wire::Json& json, const Fields& fields);
wire::Json field_schema(const Field& field);
wire::Json object_schema(const Fields& fields);
// The same with the name of the struct as its title. `signature` is that of schema_of<T>().
wire::Json struct_schema(const Fields& fields, std::string_view signature);
wire::Json titled(std::string_view title, const wire::Json& schema);

using Choices = std::span<const std::string_view>;  // The names of an enum, in its order.
Result<std::size_t> read_choice(const wire::Json& json, Choices choices);
wire::Json choice_schema(Choices choices);

Result<void> read_plain(const wire::Json& json, bool& value);
Result<void> read_plain(const wire::Json& json, std::uint64_t& value);
Result<void> read_plain(const wire::Json& json, std::int64_t& value);
Result<void> read_plain(const wire::Json& json, double& value);
Result<void> read_plain(const wire::Json& json, std::string& value);
wire::Json type_schema(std::string_view type);
wire::Json list_schema(wire::Json item);
wire::Json either_schema(wire::Json one, wire::Json other);
bool is_null(const wire::Json& json);

// A value for people: a string without quotes, a list as "a, b", and null as "".
std::string plain_text(const wire::Json& json);

template <class T>
concept Optional = requires(T value) { value.has_value(); };
template <class T>
concept Vector = requires(T value) { value.emplace_back(); };
template <class T>
concept Struct = requires(T value) { value.fields(); };

template <class T>
wire::Json to_json(const T& value) {
    if constexpr (Optional<T>) {
        return value ? to_json(*value) : wire::Json();
    } else if constexpr (Vector<T>) {
        wire::Json::Array items;
        for (const auto& item : value) {
            items.push_back(to_json(item));
        }
        return items;
    } else if constexpr (Struct<T>) {
        return write_object(T(value).fields());
    } else if constexpr (base::kIsId<T>) {
        return value.value;
    } else if constexpr (std::is_enum_v<T>) {
        return choices_of(value)[std::to_underlying(value)];
    } else {
        return value;
    }
}

template <class T>
Result<void> read_json(const wire::Json& json, T& value) {
    if constexpr (Optional<T>) {
        // Of two nested optionals, the outer one means "missing" and the inner one "null".
        const bool is_empty = !Optional<typename T::value_type> && is_null(json);
        value.reset();
        return is_empty ? Result<void>() : read_json(json, value.emplace());
    } else if constexpr (Vector<T>) {
        if (json.items() == nullptr) {
            return fail(Errc::kInvalid, "must be a list");
        }
        value.clear();
        for (const wire::Json& item : *json.items()) {
            TRY(read_json(item, value.emplace_back()));
        }
        return {};
    } else if constexpr (Struct<T>) {
        return read_object(json, value.fields());
    } else if constexpr (base::kIsId<T>) {
        return read_plain(json, value.value);
    } else if constexpr (std::is_enum_v<T>) {
        value = static_cast<T>(TRY(read_choice(json, choices_of(value))));
        return {};
    } else {
        return read_plain(json, value);
    }
}

template <class T>
Result<T> from_json(std::string_view text) {
    T value{};
    TRY(read_json(TRY(wire::parse_json(text)), value));
    return value;
}

template <class T>
wire::Json schema_of() {
    if constexpr (requires { T::schema(); }) {
        return T::schema();
    } else if constexpr (Optional<T>) {
        return either_schema(schema_of<typename T::value_type>(), type_schema("null"));
    } else if constexpr (Vector<T>) {
        return list_schema(schema_of<typename T::value_type>());
    } else if constexpr (Struct<T>) {
        return struct_schema(T().fields(), __PRETTY_FUNCTION__);
    } else if constexpr (std::is_enum_v<T>) {
        return choice_schema(choices_of(T()));
    } else {
        return type_schema(std::same_as<T, bool>          ? "boolean"
                           : std::same_as<T, double>      ? "number"
                           : std::same_as<T, std::string> ? "string"
                                                          : "integer");
    }
}

template <class T>
const Shape& shape_of() {
    static constexpr Shape kShape{
        .write = [](const void* value) { return to_json(*static_cast<const T*>(value)); },
        .read = [](const wire::Json& json,
                   void* value) { return read_json(json, *static_cast<T*>(value)); },
        .schema = schema_of<T>,
        .is_absent =
            []([[maybe_unused]] const void* value) {
                if constexpr (Optional<T>) {
                    return !static_cast<const T*>(value)->has_value();
                }
                return false;
            }};
    return kShape;
}

// The types in this namespace are named as the OpenAPI document names them. Each has fields(), or
// else a static function schema() that returns its JSON Schema.
namespace schema {

// Describes a member that no struct holds. Such a field cannot be read or written.
template <class T = std::string>
Field has(std::string_view name, std::string_view help = {}, std::string_view example = {}) {
    static constexpr Shape kOnlySchema{.schema = schema_of<T>};
    Field field(name, nullptr, kOnlySchema, help);
    field.example = example;
    return field;
}

template <class T = std::string>
Field may_have(std::string_view name, std::string_view help = {}) {
    return maybe(has<T>(name, help));
}

}  // namespace schema

// ---- Errors about the names that a request uses: of parameters, members and settings

// "a, b or c"
std::string alternatives(const std::vector<std::string>& names);

// "unknown setting 'histroy'; did you mean 'history'?"
Error unknown_name(std::string_view kind, std::string_view name,
                   const std::vector<std::string>& known);
Error repeated_name(std::string_view kind, std::string_view name);

// Refuses a body that is no object, or has an unknown or repeated member.
Result<void> check_members(const wire::Json& body, const std::vector<std::string>& known);

}  // namespace distkv::http
