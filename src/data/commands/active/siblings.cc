#include "commands/active/siblings.h"

#include "commands/evaluate.h"
#include "commands/families.h"
#include "commands/workspace.h"
#include "crdt/liveness.h"
#include "crdt/types/siblings.h"
#include "wire/base64.h"

namespace distkv::commands {

using model::OpReply;
using namespace flag;

namespace {

// A merge function must give the same result in every region. This prelude hides what could differ:
// the database, the clock, and the addresses of tables, which also decide the order of pairs(). It
// is a single line, so that errors report the line numbers of the user's code.
constexpr ByteView kMergePrelude =
    "local merge, _G, load, loadstring, redis, cmsgpack, next, os "
    "local table = {concat = table.concat, insert = table.insert, remove = table.remove, "
    "  sort = table.sort} "
    "local tostring = function(x) return type(x) == 'string' and x or "
    "  (type(x) == 'number' or type(x) == 'boolean') and tostring(x) or type(x) end "
    "local pairs = function(t) local keys, i = {}, 0 "
    "  for key in pairs(t) do keys[#keys + 1] = key end "
    "  table.sort(keys, function(a, b) return type(a) < type(b) or type(a) == type(b) and "
    "    (type(a) == 'number' and a < b or type(a) ~= 'number' and a:sub(1) < b:sub(1)) end) "
    "  return function() i = i + 1 return keys[i], t[keys[i]] end end ";

class NoCommands final : public lua::Commands {
public:
    Result<void> run(wire::RespArguments /*words*/, wire::RespVersion /*version*/,
                     Bytes& /*reply*/) override {
        return refuse("ERR a merge function can call no commands");
    }
    [[nodiscard]] bool knows(wire::RespArguments /*words*/) const override { return false; }
};

// Runs the user's code, then returns `result`. The seed of math.random is always the same.
Result<Bytes> run_merge_code(lua::Interpreter& lua, lua::Script script, ByteView result,
                             lua::Spent& spent) {
    const Bytes code = fmt::format("{}do {}\nend return {}", kMergePrelude, script.code, result);
    script.code = code;
    NoCommands none;
    Bytes reply;
    wire::RespWriter out(reply, wire::RespVersion::k2);
    TRY(lua.run(script, none, spent, out));
    reply.resize(reply.size() - 2);
    if (!reply.starts_with('$') || !reply.contains('\n') ||
        reply.size() > base::limits::kValueBytesMax) {
        return refuse(reply.starts_with('-') ? reply.substr(1, 256)
                                             : "it has returned no string that fits a value");
    }
    return reply.substr(reply.find('\n') + 1);
}

Result<Bytes> one_text_of(Workspace& keys, const OpenKey& key) {
    std::vector<Bytes> values = TRY(crdt::read_siblings(key.core, key.name.key, keys.now())).values;
    if (values.size() == 1) {
        return std::move(values.front());
    }
    std::string why;
    if (const ByteView merge = keys.branch().merge; merge.starts_with(kLuaMerge)) {
        const ByteView name[] = {key.name.key};
        const std::vector<ByteView> all(values.begin(), values.end());
        Result<Bytes> merged =
            run_merge_code(keys.source().interpreter(),
                           {.code = merge.substr(kLuaMerge.size()), .keys = name, .arguments = all},
                           "merge(KEYS[1], ARGV)", keys.spent_by_scripts());
        if (merged) {
            return merged;
        }
        why = " (the merge function has failed: " + merged.error().detail + ")";
    }
    return refuse(
        "SIBLINGS the key has {} concurrent values; use SIBLINGS GET, then SIBLINGS SET{}",
        values.size(), why);
}

template <class... Actions>
bool is_any_of(const model::Action& action) {
    return (std::holds_alternative<Actions>(action) || ...);
}

bool needs_text(const model::Action& action) {
    if (const auto* const set = std::get_if<model::Set>(&action)) {
        return set->wants_old || set->when == model::Set::When::kEquals;
    }
    return !is_any_of<model::Look, model::GetTimeLeft, model::Remove, model::Expire>(action);
}

// SIBLINGS GET key. A counter, or a string written before merge=siblings was set, has one value.
Result<void> siblings_get(Invocation& call) {
    const OpenKey& key = *TRY(call.keys.open(call.words[2]));
    crdt::Siblings all{.context = crdt::encode_context({}, key.name.key)};
    if (crdt::type_at(key.core, call.keys.now()) == crdt::Type::kString) {
        all.values = {
            std::get<model::MaybeBytes>(answer(model::Get{}, key.core, call.keys.now()).answer)
                .value()};
    } else {
        all = TRY(crdt::read_siblings(key.core, key.name.key, call.keys.now()));
    }
    const bool warns = all.values.size() >= kManySiblings;
    call.out.map(warns ? 3 : 2);
    say_values(call.out, "values", all.values, "context", wire::to_base64(all.context));
    if (warns) {
        say_values(call.out, "warning",
                   fmt::format("writes are refused at {} values; write one with this context",
                               base::limits::kSiblingsMax));
    }
    return {};
}

// SIBLINGS SET key value context. It answers how many values the key has now.
Result<void> siblings_set(Invocation& call) {
    Workspace& keys = call.keys;
    if (keys.branch().merge.empty()) {
        return refuse("ERR the last writer wins in this keyspace; set merge=siblings");
    }
    OpenKey& key = *TRY(keys.open(call.words[2]));
    const Bytes context = wire::from_base64(call.words[4]).value_or("");
    if (const auto decoded = crdt::decode_context(context, key.name.key); !decoded) {
        return refuse("ERR " + decoded.error().detail);
    }
    if (crdt::type_at(key.core, keys.now()) == crdt::Type::kString) {
        static_cast<void>(TRY(keys.act(key.name.key, model::Remove{})));
    }
    auto done = crdt::write_sibling(key.core, {key.name.key, Bytes(call.words[3]), context},
                                    keys.next_writer());
    if (!done) {
        const auto& [code, detail] = done.error();
        return fail(code, code == Errc::kInvalid && !detail.starts_with("WRONGTYPE")
                              ? "ERR " + detail
                              : detail);
    }
    TRY(keys.merge(key, std::move(done->effects)));
    keys.notify('$', "set", key.name.key);
    call.out.integer(static_cast<std::int64_t>(done->reply));
    return {};
}

}  // namespace

// clang-format off: a table is read by its columns.
constinit const Family kSiblingCommands = {
    {"siblings", -2, 0, kNoKeys, "active", "-",
     "A container for commands on the concurrent values of a string.", Container{}},
    {"siblings|get", 3, kReadonly | kActiveOnly, kKeyOfSubcommand, "active", "-",
     "Returns all concurrent values, and a context.", siblings_get},
    {"siblings|set", 5, kWrite | kDenyOom | kActiveOnly, kKeyOfSubcommand, "active", "-",
     "Replaces the values that a context names; returns how many there are now.", siblings_set},
};
// clang-format on

Result<OpReply> act_on_siblings(Workspace& keys, OpenKey& key, const model::Action& action) {
    Result<Bytes> text;
    if (crdt::type_at(key.core, key.header, keys.now()) == crdt::Type::kSiblings &&
        needs_text(action)) {
        text = is_any_of<model::Increment, model::IncrementReal>(action)
                   ? refuse(
                         "WRONGTYPE a value that keeps siblings is no counter; begin one with "
                         "INCRBY, not SET")
                   : one_text_of(keys, key);
    }
    if (!text) {
        return OpReply{.answer = std::move(text).error(),
                       .version = version_of(key.core, keys.now())};
    }
    crdt::Writer writer = model::writes(action) ? keys.next_writer() : keys.writer();
    writer.keeps_siblings = true;
    Evaluated done = TRY(evaluate(action, key.core, writer, &*text));
    TRY(keys.merge(key, std::move(done.effects)));
    return std::move(done.reply);
}

Result<void> check_merge_function(lua::Interpreter& lua, ByteView code) {
    lua::Spent spent;
    return TRY(run_merge_code(lua, {.code = code}, "type(merge)", spent)) == "function"
               ? Result<void>()
               : refuse("the code must define `function merge(key, values)`, not as a local");
}

}  // namespace distkv::commands
