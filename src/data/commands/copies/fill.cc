// The words of the operation are:
//
//     fill, a count, that many keys, the Fill
//
// The first key is the cursor. The others are those of the steps, so that they are loaded together.
#include "commands/copies/fill.h"

#include "commands/copies/pieces.h"
#include "commands/copies/view_part.h"
#include "commands/families.h"
#include "commands/gate.h"
#include "commands/keys/whole_value.h"
#include "model/hidden.h"

namespace distkv::commands {

void fields(auto& f, base::Like<FillCursor> auto& cursor) {
    f(cursor.run, cursor.position);
}

namespace {

constexpr ByteView kFillRow = "fill";

Result<const Command*> row_of_step(wire::RespArguments words) {
    if (words.empty()) {
        return refuse("ERR a step has no words");
    }
    const Command* const row = TRY(admit(table(), words, Caller::kClient));
    const auto is_pattern = [](ByteView word) { return word.contains('*'); };
    const bool uses_others = row->name == "sort" ? std::ranges::any_of(words, is_pattern)
                                                 : (row->flags & flag::kAnyKeys) != 0;
    if ((row->flags & flag::kWrite) == 0 || uses_others || row->keys.in(words).empty()) {
        return refuse("ERR {} does not write the keys that it names, so it is no step",
                      upper_case(row->name));
    }
    return row;
}

// A failed step fails the whole batch, since later steps may depend on it.
Result<void> run_fill_step(Workspace& keys, const Fill::Step& step) {
    const std::vector<ByteView> words(step.words.begin(), step.words.end());
    const Command& row = *TRY(row_of_step(words));
    Bytes reply;
    wire::RespWriter out(reply, wire::RespVersion::k2);
    Invocation call{.keys = keys, .words = words, .out = out};
    Result<void> ran = keys.run(row, call);
    if (ran ? !reply.starts_with('-') : ran.error().code != Errc::kInvalid) {
        return ran;
    }
    return keys.spoil({Errc::kInvalid,
                       fmt::format("ERR {} of {} has failed: {}", upper_case(row.name),
                                   in_quotes(row.keys.in(words).front()),
                                   ran ? reply.substr(1, reply.size() - 3) : ran.error().detail)});
}

Result<void> run_fill(Invocation& call) {
    Workspace& keys = call.keys;
    const Fill fill = TRY(base::from_bytes<Fill>(call.words.back()));
    const model::MaybeBytes stored = TRY(string_of(keys, call.words[2]));
    const FillCursor cursor =
        stored ? TRY(base::from_bytes<FillCursor>(*stored)) : FillCursor{fill.run};
    if (cursor.run != fill.run) {
        return refuse("ERR another restore or import has written to this keyspace; empty it first");
    }
    if (cursor.position < fill.from) {
        return refuse(
            "ERR a partition is filled up to {}, not {}: it was emptied, or "
            "a failover has lost writes",
            cursor.position, fill.from);
    }
    const std::uint64_t done = MUTANT(fill_ignores_the_cursor) ? 0 : cursor.position;
    const Hlc now = keys.now();
    keys.set_now(Hlc{1});
    for (const Fill::Step& step : fill.steps) {
        // Go on after a step that needs rows from the disk, so that all of them load together.
        const Result<void> ran = step.position > done ? run_fill_step(keys, step) : Result<void>();
        if (!ran) {
            static_cast<void>(keys.spoil(ran.error()));
        }
    }
    keys.set_now(now);
    TRY(keys.check_unspoiled());
    if (!stored || cursor.position < fill.until) {
        const Bytes moved = base::to_bytes(FillCursor{fill.run, fill.until});
        static_cast<void>(TRY(keys.act(call.words[2], model::Set{.value = moved})));
    }
    return {};
}

}  // namespace

constinit const Family kFillCommands = {
    {kFillRow, -4,
     flag::kWrite | flag::kNoScript | flag::kAnyKeys | flag::kHidden | flag::kInternal,
     KeyWords{.find = keys_counted_by_first}, "copy", "-", "Runs steps, and moves a cursor.",
     run_fill}};

Result<std::vector<ByteView>> keys_of(const Fill::Step& step) {
    const std::vector<ByteView> words(step.words.begin(), step.words.end());
    return TRY(row_of_step(words))->keys.in(words);
}

Result<model::Op> fill_partition(ByteView name, const Fill& fill) {
    std::vector<Bytes> words{Bytes(kFillRow), {}, model::hidden_key(model::Hidden::kCursor, name)};
    for (const Fill::Step& step : fill.steps) {
        for (const ByteView key : TRY(keys_of(step))) {
            words.emplace_back(key);
        }
    }
    words[1] = std::to_string(words.size() - 2);
    // The operation's key is that of the first step if possible. A transaction locks that key, and
    // a child keyspace would refuse `name`, which lacks its prefix.
    Bytes first(words.size() > 3 && !model::is_hidden(words[3]) ? words[3] : name);
    words.push_back(base::to_bytes(fill));
    return model::Op{std::move(first), model::Call{.words = model::CallWords::of(words),
                                                   .writes = true,
                                                   .needs_room = true,
                                                   .is_wide = true}};
}

bool is_fill(const model::Op& op) {
    const auto* const call = std::get_if<model::Call>(&op.action);
    return call != nullptr && !call->words.empty() &&
           (call->words.front() == kFillRow || call->words.front() == kAdvanceViewRow);
}

model::Op read_fill_cursor(ByteView name) {
    return read_piece(model::hidden_key(model::Hidden::kCursor, name), {});
}

Result<FillCursor> fill_cursor_in(const model::OpReply& reply) {
    const Piece piece = TRY(piece_in(reply, {}));
    return piece.change ? base::from_bytes<FillCursor>(piece.change->value.value_or(""))
                        : FillCursor();
}

}  // namespace distkv::commands
