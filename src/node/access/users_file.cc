#include "node/access/users_file.h"

#include "base/crc32c.h"
#include "base/fields.h"

namespace distkv::node {

using base::Result;
using service::KnownUsers;
using world::Task;

namespace {

constexpr const char* kUsersFile = "users";
constexpr time::Duration kSaveUsersAgainAfter = std::chrono::seconds(5);

// The file has the CRC32C of these fields, and then the fields.
constexpr auto kKnownUsersFields = [](auto& f, auto& known) {
    constexpr base::BytesUpTo kText{model::kSharedBytesMax};
    f.version(1);
    f(known.cluster, known.settings.version);
    f.table(known.settings.texts, model::kSharedSettingsMax, "setting", kText, kText);
};

base::Bytes encode_users(const KnownUsers& known) {
    const base::Bytes fields = base::to_bytes(known, kKnownUsersFields);
    base::Encoder out;
    out.fixed(base::crc32c(fields));
    out.raw(fields);
    return std::move(out).take();
}

Task<Result<KnownUsers>> read_users(world::World& world) {
    const base::Bytes file =
        CO_TRY(co_await world.disk().read_all(kUsersFile, 2 * model::kSharedBytesMax));
    base::Decoder in(file);
    const auto checksum = CO_TRY(in.fixed<std::uint32_t>());
    if (checksum != base::crc32c(in.rest())) {
        co_return base::fail(base::Errc::kCorrupt, "the checksum does not match");
    }
    co_return base::from_bytes<KnownUsers>(in.rest(), kUsersFile, kKnownUsersFields);
}

void take_users(base::NodeId node, const directory::State& state, service::Users& users) {
    // The log before this node's own entry may have users that are long gone.
    if (!users.is_known() && state.find(node) != nullptr) {
        users.adopt(state.cluster().id, state.contents().settings);
    }
    users.follow();
}

}  // namespace

Task<void> load_users(world::World& world, service::Users& users) {
    const Result<KnownUsers> known = co_await read_users(world);
    if (known) {
        users.adopt(known->cluster, known->settings);
        co_return;
    }
    users.forget();
    if (known.error().code != base::Errc::kNotFound) {
        world.log().warn("users_not_loaded", {{"why", known.error()}});
    }
}

Task<void> follow_users(base::NodeId node, control::DirectoryCopy& copy, service::Users& users) {
    for (;;) {
        take_users(node, copy.state(), users);
        co_await copy.changed();
    }
}

Task<void> save_users(world::World& world, control::DirectoryCopy& copy, service::Users& users) {
    KnownUsers saved = users.known();
    for (;;) {
        take_users(world.node(), copy.state(), users);
        const KnownUsers& now = users.known();
        if (now.cluster == saved.cluster && now.settings.version == saved.settings.version) {
            co_await copy.changed();
            continue;
        }
        KnownUsers next = now;
        if (const auto done = co_await world.disk().replace(kUsersFile, encode_users(next))) {
            saved = std::move(next);
        } else {
            world.log().warn("users_not_saved", {{"why", done.error()}});
            co_await world.sleep_for(kSaveUsersAgainAfter);
        }
    }
}

}  // namespace distkv::node
