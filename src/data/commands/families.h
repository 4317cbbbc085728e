// Each family of commands keeps its rows beside its functions. table.cc puts them together. A
// family includes this file, and so has what nearly every command needs to read words and reply.
#pragma once

#include "commands/replies.h"
#include "commands/table.h"
#include "commands/words.h"

namespace distkv::commands {

std::span<const Command> string_commands();
std::span<const Command> basic_key_commands();
std::span<const Command> cell_commands();
std::span<const Command> conditional_commands();
std::span<const Command> guard_commands();
std::span<const Command> copy_commands();
std::span<const Command> fill_commands();
std::span<const Command> view_commands();
std::span<const Command> lock_commands();
std::span<const Command> hash_commands();
std::span<const Command> hash_field_commands();
std::span<const Command> set_commands();
std::span<const Command> sorted_set_commands();
std::span<const Command> sorted_set_range_commands();
std::span<const Command> sorted_set_algebra_commands();
std::span<const Command> geo_commands();
std::span<const Command> key_commands();
std::span<const Command> older_commands();
std::span<const Command> all_keys_commands();
std::span<const Command> reservation_commands();
std::span<const Command> sequence_commands();
std::span<const Command> list_commands();
std::span<const Command> stream_commands();
std::span<const Command> stream_removal_commands();
std::span<const Command> stream_delivery_commands();
std::span<const Command> stream_admin_commands();
std::span<const Command> event_commands();
std::span<const Command> archive_commands();
std::span<const Command> bit_commands();
std::span<const Command> hyperloglog_commands();
std::span<const Command> saga_commands();
std::span<const Command> script_commands();
std::span<const Command> channel_commands();
std::span<const Command> conflict_commands();
std::span<const Command> counter_commands();
std::span<const Command> sibling_commands();
std::span<const Command> flag_and_rwset_commands();

// Whether a node answers that command itself, so that no family has a row for scripts.
bool is_only_for_nodes(ByteView name);

}  // namespace distkv::commands
