// The commands on hashes that take "FIELDS count field ...": those about lifetimes, and HGETDEL.

#include "commands/collections/collection.h"
#include "commands/families.h"

namespace distkv::commands {

using wire::RespArguments;
using namespace flag;

namespace {

// What these commands answer for a field.
constexpr std::int64_t kFieldIsMissing = -2;
constexpr std::int64_t kFieldStays = -1;
constexpr std::int64_t kFieldIsUnchanged = 0;
constexpr std::int64_t kFieldIsChanged = 1;
constexpr std::int64_t kFieldIsDeleted = 2;

// ---- Words

// The unit and the base of a number that gives an expiry.
struct ExpiryScale {
    ByteView option;
    std::uint64_t unit_ms;
    bool is_from_now;
};
constexpr ExpiryScale kEx{"EX", 1000, true};
constexpr ExpiryScale kPx{"PX", 1, true};
constexpr ExpiryScale kExAt{"EXAT", 1000, false};
constexpr ExpiryScale kPxAt{"PXAT", 1, false};

Result<std::uint64_t> field_expiry_in(Invocation& call, const ExpiryScale& scale, ByteView word) {
    const std::int64_t amount = TRY(integer_in(word));
    if (amount < 0) {
        return refuse("ERR invalid expire time, must be >= 0");
    }
    const std::uint64_t from_ms =
        scale.is_from_now ? call.keys.now_ms() + call.keys.lag_ms_for(amount) : 0;
    if (static_cast<std::uint64_t>(amount) > (kFieldExpiryMsMax - from_ms) / scale.unit_ms) {
        return refuse("ERR invalid expire time in '" + lower_case(call.words[0]) + "' command");
    }
    return from_ms + (static_cast<std::uint64_t>(amount) * scale.unit_ms);
}

// What a command takes beside its fields.
struct FieldSyntax {
    std::initializer_list<ByteView> conditions = {};
    ByteView instead_of_expiry = {};  // Empty if it takes no EX and its kin.
    std::size_t words_of_field = 1;
};

struct FieldWords {
    RespArguments fields;
    ByteView condition;  // In capitals.
    std::optional<std::uint64_t> expires_ms;
    bool has_instead = false;  // It has KEEPTTL or PERSIST.
};

// Returns how many words the first option has.
Result<std::size_t> take_field_option(Invocation& call, const FieldSyntax& syntax,
                                      RespArguments words, FieldWords& found) {
    const auto is_said = [&words](ByteView name) { return says(words[0], name); };
    if (is_said("FIELDS") && found.fields.empty() && words.size() > 1) {
        const std::int64_t count = integer_in(words[1]).value_or(0);
        if (count < 1) {
            return refuse("ERR Parameter `numFields` should be greater than 0");
        }
        if (static_cast<std::size_t>(count) > (words.size() - 2) / syntax.words_of_field) {
            return refuse("ERR wrong number of arguments");
        }
        found.fields = words.subspan(2, static_cast<std::size_t>(count) * syntax.words_of_field);
        return 2 + found.fields.size();
    }
    if (const auto* const condition = std::ranges::find_if(syntax.conditions, is_said);
        condition != syntax.conditions.end()) {
        if (!std::exchange(found.condition, *condition).empty()) {
            return refuse("ERR Multiple condition flags specified");
        }
        return 1;
    }
    constexpr ExpiryScale kScales[] = {kEx, kPx, kExAt, kPxAt};
    const auto* const scale = std::ranges::find_if(kScales, is_said, &ExpiryScale::option);
    const bool is_expiry = scale != std::end(kScales) && words.size() > 1;
    if (syntax.instead_of_expiry.empty() || !(is_expiry || is_said(syntax.instead_of_expiry))) {
        return refuse("ERR unknown argument: {}", words[0].substr(0, kNameBytesMax));
    }
    if (found.expires_ms || found.has_instead) {
        return refuse("ERR Only one of EX, PX, EXAT, PXAT or {} arguments can be specified",
                      syntax.instead_of_expiry);
    }
    found.has_instead = !is_expiry;
    if (is_expiry) {
        found.expires_ms = TRY(field_expiry_in(call, *scale, words[1]));
    }
    return is_expiry ? 2 : 1;
}

constexpr ByteView kLacksFields =
    "ERR Mandatory argument FIELDS is missing or not at the right position";

Result<FieldWords> field_words_in(Invocation& call, std::size_t first, const FieldSyntax& syntax) {
    FieldWords found;
    for (RespArguments rest = call.words.subspan(first); !rest.empty();) {
        rest = rest.subspan(TRY(take_field_option(call, syntax, rest, found)));
    }
    return found.fields.empty() ? refuse(kLacksFields) : Result<FieldWords>(found);
}

// For the commands without options, whose errors differ.
Result<RespArguments> only_fields_in(const Invocation& call) {
    if (!says(call.words[2], "FIELDS")) {
        return refuse(kLacksFields);
    }
    const std::int64_t count = integer_in(call.words[3]).value_or(0);
    if (count < 1) {
        return refuse("ERR Number of fields must be a positive integer");
    }
    if (count != std::ssize(call.words) - 4) {
        return refuse("ERR The `numfields` parameter must match the number of arguments");
    }
    return call.words.subspan(4);
}

// ---- Writing

// The fields that one command names in a hash. It notifies once for all that change.
class NamedFields {
public:
    static Result<NamedFields> open(Invocation& call) {
        return NamedFields(call, TRY(Collection::open(call.keys, call.words[1], crdt::Type::kMap)));
    }

    Collection* operator->() { return &hash_; }

    // Brings the fields in together, and begins the array of their answers.
    void begin_answers(RespArguments names) {
        for (const ByteView name : names) {
            hash_.want(name);
        }
        call_->out.array(names.size());
    }

    // These three return what HEXPIRE and HPERSIST answer.
    Result<std::int64_t> put_until(ByteView field, ByteView value, std::uint64_t expires_ms) {
        if (expires_ms <= call_->keys.now_ms()) {
            return remove(field);
        }
        static_cast<void>(TRY(hash_.put(field, value, expires_ms)));
        event_ = "hexpire";
        return kFieldIsChanged;
    }
    Result<std::int64_t> remove(ByteView field) {
        event_ = TRY(hash_.remove(field)) ? "hdel" : event_;
        return kFieldIsDeleted;
    }
    Result<std::int64_t> persist(const Item& field) {
        if (field.expires_ms == 0) {
            return kFieldStays;
        }
        static_cast<void>(TRY(hash_.put(field.element, field.value)));
        event_ = "hpersist";
        return kFieldIsChanged;
    }

    Result<void> finish() {
        if (!event_.empty()) {
            call_->keys.notify('h', event_, call_->words[1]);
        }
        if (!event_.empty() && hash_.empty()) {
            call_->keys.notify('g', "del", call_->words[1]);
        }
        return {};
    }

private:
    NamedFields(Invocation& call, Collection hash) : call_(&call), hash_(hash) {}

    Invocation* call_;
    Collection hash_;
    ByteView event_;
};

bool may_get_expiry(const Item& field, ByteView condition, std::uint64_t expires_ms) {
    const bool stays = field.expires_ms == 0;
    return condition == "NX"   ? stays
           : condition == "XX" ? !stays
           : condition == "GT" ? !stays && expires_ms > field.expires_ms
           : condition == "LT" ? stays || expires_ms < field.expires_ms
                               : true;
}

template <const ExpiryScale& Scale>
Result<void> hexpire(Invocation& call) {
    NamedFields hash = TRY(NamedFields::open(call));
    const std::uint64_t expires_ms = TRY(field_expiry_in(call, Scale, call.words[2]));
    const FieldWords words = TRY(field_words_in(call, 3, {.conditions = {"NX", "XX", "GT", "LT"}}));
    hash.begin_answers(words.fields);
    for (const ByteView name : words.fields) {
        const std::optional<Item> field = TRY(hash->find(name));
        if (field && may_get_expiry(*field, words.condition, expires_ms)) {
            call.out.integer(TRY(hash.put_until(name, field->value, expires_ms)));
        } else {
            call.out.integer(field ? kFieldIsUnchanged : kFieldIsMissing);
        }
    }
    return hash.finish();
}

Result<void> hpersist(Invocation& call) {
    NamedFields hash = TRY(NamedFields::open(call));
    const RespArguments names = TRY(only_fields_in(call));
    hash.begin_answers(names);
    for (const ByteView name : names) {
        const std::optional<Item> field = TRY(hash->find(name));
        call.out.integer(field ? TRY(hash.persist(*field)) : kFieldIsMissing);
    }
    return hash.finish();
}

Result<void> hgetdel(Invocation& call) {
    NamedFields hash = TRY(NamedFields::open(call));
    const RespArguments names = TRY(only_fields_in(call));
    hash.begin_answers(names);
    for (const ByteView name : names) {
        TRY(say_bulk_or_null(call.out, TRY(hash->get(name))));
        static_cast<void>(TRY(hash.remove(name)));
    }
    return hash.finish();
}

Result<void> hgetex(Invocation& call) {
    NamedFields hash = TRY(NamedFields::open(call));
    const FieldWords words = TRY(field_words_in(call, 2, {.instead_of_expiry = "PERSIST"}));
    hash.begin_answers(words.fields);
    for (const ByteView name : words.fields) {
        const std::optional<Item> field = TRY(hash->find(name));
        if (!field) {
            call.out.null();
            continue;
        }
        TRY(say_bulk(call.out, field->value));
        if (words.expires_ms) {
            static_cast<void>(TRY(hash.put_until(name, field->value, *words.expires_ms)));
        } else if (words.has_instead) {
            static_cast<void>(TRY(hash.persist(*field)));
        }
    }
    return hash.finish();
}

// NX and XX are Valkey's, and about the key. FNX and FXX are about all the fields.
Result<bool> may_set_fields(NamedFields& hash, const FieldWords& words) {
    const bool must_exist = words.condition.ends_with("XX");
    if (!words.condition.starts_with('F')) {
        return words.condition.empty() || hash->empty() != must_exist;
    }
    for (std::size_t i = 0; i < words.fields.size(); i += 2) {
        if (TRY(hash->find(words.fields[i])).has_value() != must_exist) {
            return false;
        }
    }
    return true;
}

Result<void> hsetex(Invocation& call) {
    const FieldWords words = TRY(field_words_in(call, 2,
                                                {.conditions = {"FNX", "FXX", "NX", "XX"},
                                                 .instead_of_expiry = "KEEPTTL",
                                                 .words_of_field = 2}));
    NamedFields hash = TRY(NamedFields::open(call));
    for (std::size_t i = 0; i < words.fields.size(); i += 2) {
        hash->want(words.fields[i]);
    }
    const bool sets = TRY(may_set_fields(hash, words));
    for (std::size_t i = 0; sets && i < words.fields.size(); i += 2) {
        const ByteView name = words.fields[i];
        if (words.expires_ms) {
            static_cast<void>(TRY(hash.put_until(name, words.fields[i + 1], *words.expires_ms)));
            continue;
        }
        const std::optional<Item> kept = words.has_instead ? TRY(hash->find(name)) : std::nullopt;
        static_cast<void>(TRY(hash->put(name, words.fields[i + 1], kept ? kept->expires_ms : 0)));
    }
    if (sets && words.expires_ms.value_or(UINT64_MAX) > call.keys.now_ms()) {
        call.keys.notify('h', "hset", call.words[1]);
    }
    call.out.integer(sets ? 1 : 0);
    return hash.finish();
}

// ---- Reading

// Rounds up, as Redis does.
template <const ExpiryScale& Scale>
Result<void> httl(Invocation& call) {
    NamedFields hash = TRY(NamedFields::open(call));
    const RespArguments names = TRY(only_fields_in(call));
    hash.begin_answers(names);
    for (const ByteView name : names) {
        const std::optional<Item> field = TRY(hash->find(name));
        if (!field || field->expires_ms == 0) {
            call.out.integer(field ? kFieldStays : kFieldIsMissing);
            continue;
        }
        const std::uint64_t ms = field->expires_ms - (Scale.is_from_now ? call.keys.now_ms() : 0);
        call.out.integer(static_cast<std::int64_t>((ms + Scale.unit_ms - 1) / Scale.unit_ms));
    }
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kHashFieldCommands = {
    {"hexpire", -6, kWrite | kFast, kOneKey, "hash", "7.4.0",
     "Lets fields expire after some seconds.", hexpire<kEx>},
    {"hexpireat", -6, kWrite | kFast, kOneKey, "hash", "7.4.0",
     "Lets fields expire at a Unix time in seconds.", hexpire<kExAt>},
    {"hexpiretime", -5, kReadonly | kFast, kOneKey, "hash", "7.4.0",
     "Returns when fields expire, as Unix times in seconds.", httl<kExAt>},
    {"hgetdel", -5, kWrite | kFast, kOneKey, "hash", "8.0.0",
     "Returns the values of fields, and removes the fields.", hgetdel},
    {"hgetex", -5, kWrite | kFast, kOneKey, "hash", "8.0.0",
     "Returns the values of fields, and sets their expiry.", hgetex},
    {"hpersist", -5, kWrite | kFast, kOneKey, "hash", "7.4.0",
     "Removes the expiry of fields.", hpersist},
    {"hpexpire", -6, kWrite | kFast, kOneKey, "hash", "7.4.0",
     "Lets fields expire after some milliseconds.", hexpire<kPx>},
    {"hpexpireat", -6, kWrite | kFast, kOneKey, "hash", "7.4.0",
     "Lets fields expire at a Unix time in milliseconds.", hexpire<kPxAt>},
    {"hpexpiretime", -5, kReadonly | kFast, kOneKey, "hash", "7.4.0",
     "Returns when fields expire, as Unix times in milliseconds.", httl<kPxAt>},
    {"hpttl", -5, kReadonly | kFast, kOneKey, "hash", "7.4.0",
     "Returns the milliseconds until fields expire.", httl<kPx>},
    {"hsetex", -6, kWrite | kDenyOom | kFast, kOneKey, "hash", "8.0.0",
     "Sets fields of a hash, with an expiry or a condition.", hsetex},
    {"httl", -5, kReadonly | kFast, kOneKey, "hash", "7.4.0",
     "Returns the seconds until fields expire.", httl<kEx>},
};
// clang-format on

}  // namespace distkv::commands
