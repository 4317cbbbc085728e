// Each family of commands keeps its rows beside its functions. table.cc puts them together. A
// family includes this file, and so has what nearly every command needs to read words and reply.
#pragma once

#include "commands/replies.h"
#include "commands/table.h"
#include "commands/words.h"

namespace distkv::commands {

using Family = std::initializer_list<Command>;

extern const Family kAllKeysCommands;
extern const Family kArchiveCommands;
extern const Family kBitCommands;
extern const Family kCellCommands;
extern const Family kConditionalCommands;
extern const Family kConflictCommands;
extern const Family kCopyCommands;
extern const Family kCounterCommands;
extern const Family kEventCommands;
extern const Family kFillCommands;
extern const Family kFlagAndRwsetCommands;
extern const Family kGeoCommands;
extern const Family kGuardCommands;
extern const Family kHashCommands;
extern const Family kHashFieldCommands;
extern const Family kHyperLogLogCommands;
extern const Family kKeyCommands;
extern const Family kLcsCommands;
extern const Family kListCommands;
extern const Family kLockCommands;
extern const Family kObjectCommands;
extern const Family kPublishCommands;
extern const Family kReservationCommands;
extern const Family kSagaCommands;
extern const Family kScriptCommands;
extern const Family kSequenceCommands;
extern const Family kSetCommands;
extern const Family kSiblingCommands;
extern const Family kSortCommands;
extern const Family kSortedSetAlgebraCommands;
extern const Family kSortedSetCommands;
extern const Family kSortedSetRangeCommands;
extern const Family kStreamAdminCommands;
extern const Family kStreamCommands;
extern const Family kStreamDeliveryCommands;
extern const Family kStreamRemovalCommands;
extern const Family kViewCommands;

namespace plan {
extern const Family kBasicKeyCommands;
extern const Family kStringCommands;
}  // namespace plan

// Whether a node answers that command itself, so that no family has a row for scripts.
bool is_only_for_nodes(ByteView name);

}  // namespace distkv::commands
