// Locks with a lease. A lock is a hidden key that expires. Its token is the stamp of the write that
// took it, so tokens grow without a counter that a deletion could reset.
#pragma once

#include "commands/table.h"

namespace distkv::commands {

// For an idempotency key, and for the name, the token and the holder of a lock.
inline constexpr std::size_t kGuardNameBytesMax = 1024;
Result<void> check_guard_name(ByteView what, ByteView name);

// These are for a command with flag::kHidden.
Result<bool> passes_fence(Workspace& keys, ByteView lock, ByteView token);
// Writes the field `expires_in_ms`, with which the replies of the SHOW commands end.
Result<void> say_expiry_of(Invocation& call, ByteView hidden_key);

}  // namespace distkv::commands
