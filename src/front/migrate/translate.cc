#include "migrate/translate.h"

#include "commands/copies/fill.h"
#include "commands/copies/pieces.h"
#include "commands/words.h"
#include "migrate/rdb/reader.h"
#include "model/hidden.h"

namespace distkv::migrate {

using commands::refuse;
using commands::says;
using wire::RespArguments;
using Steps = std::vector<Words>;

namespace {

constexpr std::size_t kRestoredBytesMax = std::size_t{64} << 20;

bool is_one_of(ByteView word, std::initializer_list<ByteView> names) {
    return std::ranges::any_of(names, [word](ByteView name) { return says(word, name); });
}

Words joined(Words front, RespArguments rest) {
    front.insert(front.end(), rest.begin(), rest.end());
    return front;
}

Result<std::uint64_t> number_at(RespArguments words, std::size_t at) {
    const auto number = base::to_number<std::uint64_t>(at < words.size() ? words[at] : "");
    return number ? Result<std::uint64_t>(*number) : refuse("it lacks a number");
}

// Drops the conditions of SET, such as NX. They have held on the source, or it would not have sent
// the command.
Result<Words> step_of_set(ByteView key, ByteView value, RespArguments options) {
    Words step{"SET", Bytes(key), Bytes(value)};
    std::optional<std::uint64_t> expires_ms;
    for (std::size_t at = 0; at < options.size(); ++at) {
        if (is_one_of(options[at], {"PXAT", "EXAT"})) {
            const std::uint64_t unit_ms = says(options[at], "EXAT") ? 1000 : 1;
            expires_ms = TRY(number_at(options, ++at)) * unit_ms;
            step = joined(std::move(step), options.subspan(at - 1, 2));
        } else if (says(options[at], "KEEPTTL")) {
            return joined(std::move(step), options.subspan(at, 1));
        } else if (is_one_of(options[at], {"IFEQ", "IFNE", "IFDEQ", "IFDNE"})) {
            ++at;
        } else if (!is_one_of(options[at], {"NX", "XX", "GET"})) {
            return refuse("it has the option " + commands::in_quotes(options[at]));
        }
    }
    if (!value.starts_with("HYLL")) {
        return step;
    }
    model::Change change = change_of_string(Bytes(key), Bytes(value));
    change.expires_ms = expires_ms;
    return commands::write_piece(change);
}

// Makes one step for each key. One step for all would need a transaction, and atomicity does not
// matter while clients cannot read the keyspace.
Result<Steps> steps_of_pairs(RespArguments pairs, RespArguments options) {
    Steps steps;
    for (std::size_t at = 0; at + 1 < pairs.size(); at += 2) {
        steps.push_back(TRY(step_of_set(pairs[at], pairs[at + 1], options)));
    }
    return steps;
}

Result<Steps> steps_of_restore(RespArguments words) {
    const std::uint64_t expires_ms = TRY(number_at(words, 2));
    if (expires_ms > 0 && std::ranges::none_of(words.subspan(4), [](ByteView word) {
            return says(word, "ABSTTL");
        })) {
        return refuse("its lifetime is not absolute");
    }
    RdbReader reader = RdbReader::of_dump(
        Bytes(words[1]), expires_ms > 0 ? std::optional(expires_ms) : std::nullopt);
    reader.feed(words[3]);
    Steps steps;
    std::size_t bytes = 0;
    while (const std::optional<model::Change> change = TRY(reader.next())) {
        bytes += change->bytes();
        if (bytes > kRestoredBytesMax) {
            return refuse("its value is too large for one command");
        }
        steps.push_back(commands::write_piece(*change));
    }
    return reader.is_done() ? Result<Steps>(std::move(steps)) : damaged_rdb("it ends too early");
}

// Drops the options of XADD and XTRIM that change nothing here. Redis has replaced approximate
// trimming by an exact bound, but leaves its LIMIT in the command. KEEPREF is the default.
Words step_of_trimming(RespArguments words) {
    Words step{Bytes(words[0]), Bytes(words[1])};
    RespArguments rest = words.subspan(2);
    while (!rest.empty()) {
        if (rest.size() > 1 && is_one_of(rest[0], {"MAXLEN", "MINID"})) {
            const std::size_t count = rest.size() > 2 && rest[1] == "=" ? 3 : 2;
            step = joined(std::move(step), std::exchange(rest, rest.subspan(count)).first(count));
        } else if (rest.size() > 1 && says(rest[0], "LIMIT")) {
            rest = rest.subspan(2);
        } else if (is_one_of(rest[0], {"KEEPREF", "NOMKSTREAM"})) {
            rest = rest.subspan(1);
        } else {
            break;
        }
    }
    return joined(std::move(step), rest);
}

// As for SET, its conditions have held.
Result<Steps> steps_of_hsetex(RespArguments words) {
    Words step{"HSETEX", Bytes(words[1])};
    for (RespArguments rest = words.subspan(2); !rest.empty();) {
        std::uint64_t count = is_one_of(rest[0], {"PXAT", "EXAT"}) ? 2 : 1;
        if (says(rest[0], "FIELDS")) {
            count = 2 + (2 * std::min<std::uint64_t>(TRY(number_at(rest, 1)), rest.size()));
        }
        if (count > rest.size()) {
            return refuse("it lacks words");
        }
        if (is_one_of(rest[0], {"FIELDS", "PXAT", "EXAT", "KEEPTTL"})) {
            step = joined(std::move(step), rest.first(count));
        } else if (!is_one_of(rest[0], {"NX", "XX", "FNX", "FXX"})) {
            return refuse("it has the option " + commands::in_quotes(rest[0]));
        }
        rest = rest.subspan(count);
    }
    return Steps{std::move(step)};
}

Result<Steps> steps_of(RespArguments words) {
    const ByteView name = words[0];
    if (says(name, "SET") && words.size() >= 3) {
        return steps_of_pairs(words.subspan(1, 2), words.subspan(3));
    }
    if (is_one_of(name, {"MSET", "MSETNX"})) {
        return steps_of_pairs(words.subspan(1), {});
    }
    if (says(name, "MSETEX") && TRY(number_at(words, 1)) <= (words.size() - 2) / 2) {
        const std::size_t count = 2 * TRY(number_at(words, 1));
        return steps_of_pairs(words.subspan(2, count), words.subspan(2 + count));
    }
    if (is_one_of(name, {"DEL", "UNLINK"})) {
        Steps steps;
        for (const ByteView key : words.subspan(1)) {
            steps.push_back({"DEL", Bytes(key)});
        }
        return steps;
    }
    if (is_one_of(name, {"RESTORE", "RESTORE-ASKING"}) && words.size() >= 4) {
        return steps_of_restore(words);
    }
    if (is_one_of(name, {"XADD", "XTRIM"}) && words.size() >= 2) {
        return Steps{step_of_trimming(words)};
    }
    if (says(name, "HSETEX") && words.size() >= 2) {
        return steps_of_hsetex(words);
    }
    if (is_one_of(name, {"EXPIRE", "PEXPIRE", "SETEX", "PSETEX", "GETEX", "HEXPIRE", "HPEXPIRE",
                         "HGETEX", "SPOP"})) {
        return refuse("it depends on the clock or on chance");
    }
    return Steps{joined({}, words)};
}

// MOVE and COPY may write to another database than the selected one.
Result<Translation> translate_transfer(RespArguments words, const Databases& databases) {
    const bool moves = says(words[0], "MOVE");
    std::uint64_t to = moves ? TRY(number_at(words, 2)) : databases.selected;
    for (std::size_t at = 3; at < words.size(); ++at) {
        to = says(words[at], "DB") ? TRY(number_at(words, at + 1)) : to;
    }
    const bool is_from_here = databases.selected == databases.imported;
    if (to != databases.imported) {
        return Translation{
            .steps = moves && is_from_here ? Steps{{"DEL", Bytes(words[1])}} : Steps(),
            .elsewhere = to};
    }
    if (!is_from_here) {
        return refuse("its key comes from another database");
    }
    return Translation{.steps = {{"COPY", Bytes(words[1]), Bytes(words[2]), "REPLACE"}}};
}

Result<Translation> translate_unchecked(RespArguments words, Databases& databases) {
    const ByteView name = words[0];
    const bool is_here = databases.selected == databases.imported;
    if (says(name, "SELECT")) {
        databases.selected = TRY(number_at(words, 1));
        return Translation{};
    }
    // Functions are copied at the end. PFCOUNT only stores its answer.
    if (is_one_of(name, {"PING", "REPLCONF", "MULTI", "EXEC", "PUBLISH", "SPUBLISH", "FUNCTION",
                         "SCRIPT", "PFCOUNT"})) {
        return Translation{};
    }
    // Valkey replicates this command only to wait for its replicas. The import stops later, if the
    // slot really moves.
    if (says(name, "CLUSTER") && words.size() > 1 && says(words[1], "SETSLOT")) {
        return Translation{};
    }
    if (is_one_of(name, {"FLUSHALL", "FLUSHDB"})) {
        return Translation{.empties = is_here || says(name, "FLUSHALL")};
    }
    if (says(name, "SWAPDB")) {
        const bool is_ours = TRY(number_at(words, 1)) == databases.imported ||
                             TRY(number_at(words, 2)) == databases.imported;
        return is_ours ? refuse("its keys come from another database")
                       : Result<Translation>(Translation{});
    }
    if (is_one_of(name, {"MOVE", "COPY"}) && words.size() >= 3) {
        return translate_transfer(words, databases);
    }
    if (!is_here) {
        return Translation{.elsewhere = databases.selected};
    }
    return Translation{.steps = TRY(steps_of(words)),
                       .only_deletes = is_one_of(name, {"DEL", "UNLINK"})};
}

Result<void> check_steps(Steps& steps) {
    for (Words& words : steps) {
        commands::Fill::Step step{.words = std::move(words)};
        const auto keys = commands::keys_of(step);
        if (!keys || std::ranges::any_of(*keys, model::is_hidden)) {
            return refuse(keys ? "the name of its key is reserved"
                               : "DistKV lacks it, or it uses keys that it does not name");
        }
        words = std::move(step.words);
    }
    return {};
}

}  // namespace

Result<Translation> translate(RespArguments words, Databases& databases) {
    Result<Translation> made = translate_unchecked(words, databases);
    const Result<void> checked = made ? check_steps(made->steps) : std::unexpected(made.error());
    if (!checked) {
        return refuse("the source has run {} {}, which an import cannot follow: {}",
                      commands::upper_case(words[0].substr(0, 32)),
                      commands::in_quotes(words.size() > 1 ? words[1] : ""),
                      checked.error().detail);
    }
    return made;
}

}  // namespace distkv::migrate
