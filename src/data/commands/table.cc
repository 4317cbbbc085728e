#include "commands/table.h"

#include "commands/families.h"

namespace distkv::commands {

using wire::RespArguments;

namespace {

constexpr const Family* kFamilies[] = {&kAllKeysCommands,
                                       &kArchiveCommands,
                                       &kBitCommands,
                                       &kCellCommands,
                                       &kConditionalCommands,
                                       &kConflictCommands,
                                       &kCopyCommands,
                                       &kCounterCommands,
                                       &kEventCommands,
                                       &kFillCommands,
                                       &kFlagAndRwsetCommands,
                                       &kGeoCommands,
                                       &kGuardCommands,
                                       &kHashCommands,
                                       &kHashFieldCommands,
                                       &kHyperLogLogCommands,
                                       &kKeyCommands,
                                       &kLcsCommands,
                                       &kListCommands,
                                       &kLockCommands,
                                       &kObjectCommands,
                                       &kPublishCommands,
                                       &kReservationCommands,
                                       &kSagaCommands,
                                       &kScriptCommands,
                                       &kSequenceCommands,
                                       &kSetCommands,
                                       &kSiblingCommands,
                                       &kSortCommands,
                                       &kSortedSetAlgebraCommands,
                                       &kSortedSetCommands,
                                       &kSortedSetRangeCommands,
                                       &kStreamAdminCommands,
                                       &kStreamCommands,
                                       &kStreamDeliveryCommands,
                                       &kStreamRemovalCommands,
                                       &kViewCommands,
                                       &plan::kBasicKeyCommands,
                                       &plan::kStringCommands};

std::vector<Command> rows_of_all_families() {
    std::vector<Command> rows;
    for (const Family* const family : kFamilies) {
        rows.append_range(*family);
    }
    return rows;
}

}  // namespace

std::vector<ByteView> KeyWords::in(RespArguments words) const {
    std::vector<ByteView> keys;
    const auto size = static_cast<int>(words.size());
    const int end = std::min(last < 0 ? size + last : last, size - 1);
    for (int i = first; first > 0 && i <= end; i += step) {
        keys.push_back(words[static_cast<std::size_t>(i)]);
    }
    // The step holds for the found words too: those of MSETEX are keys and values.
    const RespArguments found = find == nullptr ? RespArguments() : find(words);
    for (std::size_t i = 0; i < found.size(); i += static_cast<std::size_t>(std::max(step, 1))) {
        keys.push_back(found[i]);
    }
    return keys;
}

RespArguments keys_counted_by_first(RespArguments words) {
    const auto count = static_cast<std::size_t>(integer_in(words[1]).value_or(0));
    return count <= words.size() - 2 ? words.subspan(2, count) : RespArguments();
}

RespArguments keys_counted_by_second(RespArguments words) {
    return keys_counted_by_first(words.subspan(1));
}

const Table<Command>& table() {
    static const Table<Command> kTable(rows_of_all_families());
    return kTable;
}

std::unexpected<Error> wrong_arity(ByteView name) {
    return refuse("ERR wrong number of arguments for '{}' command", lower_case(name));
}

std::unexpected<Error> wrong_subcommand_words(RespArguments words) {
    return refuse("ERR unknown subcommand or wrong number of arguments for {}. Try {} HELP.",
                  in_quotes(words[1]), upper_case(words[0]));
}

std::vector<ByteView> keys_named_by(const model::Op& op) {
    if (!model::is_wide(op)) {
        return {op.key};
    }
    const RespArguments words = std::get<model::Call>(op.action).words;
    const Command* const row = row_for(words);
    return row != nullptr && row->takes(words.size()) ? row->keys.in(words)
                                                      : std::vector<ByteView>();
}

model::Op call_of(RespArguments words, unsigned flags, const KeyWords& keys,
                  wire::RespVersion version) {
    const std::vector<ByteView> named = keys.in(words);
    return {.key = Bytes(named.empty() ? ByteView() : named.front()),
            .action = model::Call{.words = model::CallWords::of(words),
                                  .writes = (flags & flag::kWrite) != 0,
                                  .needs_room = (flags & flag::kDenyOom) != 0,
                                  .is_wide = named.size() != 1 || (flags & flag::kAnyKeys) != 0,
                                  .speaks_resp3 = version == wire::RespVersion::k3}};
}

}  // namespace distkv::commands
