// The two internal commands that DELMATCH sends to partitions, each as "NAME key start". Only the
// partition can compare a key's last write with the start of the deletion, and delete the key
// before another write comes. Both commands need feature level 2, and answer 0 or 1.
#include "commands/evaluate.h"
#include "commands/families.h"
#include "commands/workspace.h"

namespace distkv::commands {

namespace {

// A write to any element raises the version of its collection.
Result<void> run_remove_unless_newer(Invocation& call) {
    const Hlc start = TRY(time::parse_hlc(call.words[2]));
    if (version_of(TRY(call.keys.open(call.words[1]))->core, call.keys.now()).hlc > start &&
        !MUTANT(commands_delmatch_takes_newer)) {
        call.out.integer(0);
        return {};
    }
    model::OpReply done = TRY(call.keys.run({Bytes(call.words[1]), model::Remove{}}));
    if (auto* const refusal = std::get_if<Error>(&done.answer)) {
        return std::unexpected(std::move(*refusal));
    }
    call.out.integer(std::get<std::int64_t>(done.answer));
    return {};
}

// Answers whether the leader's clock has passed the start. It changes nothing, but runs as a write
// in order to get a stamp. Its key only selects the partition, so its row has kHidden: a child
// keyspace would otherwise refuse a key without its prefix.
Result<void> run_stamps_above(Invocation& call) {
    call.out.integer(call.keys.writer().dot.hlc > TRY(time::parse_hlc(call.words[2])) ? 1 : 0);
    return {};
}

constexpr unsigned kOfDelmatch = flag::kWrite | flag::kNoScript | flag::kInternal;
}  // namespace

constinit const Family kOlderCommands = {
    {"delmatch.key", 3, kOfDelmatch, kOneKey, "generic", "-",
     "Deletes a key unless it was written after a timestamp.", run_remove_unless_newer},
    {"delmatch.clock", 3, kOfDelmatch | flag::kHidden, kOneKey, "generic", "-",
     "Tells whether new writes come after a timestamp.", run_stamps_above}};

}  // namespace distkv::commands
