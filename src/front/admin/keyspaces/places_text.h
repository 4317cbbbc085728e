// Parses and shows the settings `allow`, `tags`, `sun` and their kin, for the rows of settings.cc.
#pragma once

#include "admin/keyspaces/settings.h"

namespace distkv::admin {

Result<void> parse_allow(const wire::Json& value, KeyspaceDraft& draft);
wire::Json show_allow(const directory::Policy& policy, const directory::State& state);

// "acme/eu-west,globex/us-east", or "none".
Result<void> parse_tags(const wire::Json& value, KeyspaceDraft& draft);
wire::Json show_tags(const directory::Policy& policy, const directory::State& state);

// "08:00/eu-west,14:00/us-east", "load" or "off".
Result<void> parse_sun(const wire::Json& value, KeyspaceDraft& draft);
wire::Json show_sun(const directory::Policy& policy, const directory::State& state);
Result<void> parse_sun_patience(const wire::Json& value, KeyspaceDraft& draft);

Result<void> parse_parent(const wire::Json& value, KeyspaceDraft& draft);
wire::Json show_parent(const directory::Policy& policy, const directory::State& state);
Result<void> parse_prefix(const wire::Json& value, KeyspaceDraft& draft);

}  // namespace distkv::admin
