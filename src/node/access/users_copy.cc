#include "node/access/users_copy.h"

#include "base/crc32c.h"
#include "world/deadline.h"

namespace distkv::node {

using service::KnownUsers;

namespace {

constexpr const char* kUsersFile = "users";
constexpr Duration kSaveUsersAgainAfter = std::chrono::seconds(5);
constexpr Duration kAskForUsersEvery = std::chrono::milliseconds(500);

// The file has the CRC32C of these fields, and then the fields.
constexpr auto kKnownUsersFields = [](auto& f, auto& known) {
    constexpr base::BytesUpTo kText{model::kSharedBytesMax};
    f.version(1);
    f(known.cluster, known.settings.version);
    f.table(known.settings.texts, model::kSharedSettingsMax, "setting", kText, kText);
};

// A question carries the cluster id and the version of the asking node's users, without their
// texts. A node answers only if its own users are newer.
struct UsersFrame {
    bool is_question = false;
    KnownUsers known;
};
constexpr auto kUsersFrameFields = [](auto& f, auto& frame) {
    f.version(static_cast<std::uint8_t>(world::FrameFormat::kUsers));
    f(frame.is_question);
    kKnownUsersFields(f, frame.known);
};

// A lost frame needs no retry, because the question is repeated.
void send_users(World& world, world::Address to, const UsersFrame& frame) {
    static_cast<void>(world.network().send(to, base::to_bytes(frame, kUsersFrameFields)));
}

Bytes encode_users(const KnownUsers& known) {
    const Bytes fields = base::to_bytes(known, kKnownUsersFields);
    base::Encoder out;
    out.fixed(base::crc32c(fields));
    out.raw(fields);
    return std::move(out).take();
}

Task<Result<KnownUsers>> read_users(World& world) {
    const Bytes file =
        CO_TRY(co_await world.disk().read_all(kUsersFile, 2 * model::kSharedBytesMax));
    base::Decoder in(file);
    const auto checksum = CO_TRY(in.fixed<std::uint32_t>());
    if (checksum != base::crc32c(in.rest())) {
        co_return fail(Errc::kCorrupt, "the checksum does not match");
    }
    co_return base::from_bytes<KnownUsers>(in.rest(), kUsersFile, kKnownUsersFields);
}

void take_users(NodeId node, const directory::State& state, service::Users& users) {
    // While the directory's log is replayed, its state may contain users that were deleted long
    // ago. So a node without users adopts them only from a state that lists the node itself.
    if (!users.is_known() && state.find(node) != nullptr) {
        users.adopt(state.cluster().id, state.contents().settings);
    }
    users.follow();
}

Task<Result<void>> until_changed(control::DirectoryCopy& copy) {
    co_await copy.changed();
    co_return Result<void>();
}

}  // namespace

Task<void> load_users(World& world, service::Users& users) {
    const Result<KnownUsers> known = co_await read_users(world);
    if (known) {
        users.adopt(known->cluster, known->settings);
        co_return;
    }
    users.forget();
    if (known.error().code != Errc::kNotFound) {
        world.log().warn("users_not_loaded", {{"why", known.error()}});
    }
}

Task<void> follow_users(NodeId node, control::DirectoryCopy& copy, service::Users& users) {
    for (;;) {
        take_users(node, copy.state(), users);
        co_await copy.changed();
    }
}

Task<void> save_users(World& world, control::DirectoryCopy& copy, service::Users& users) {
    KnownUsers saved = users.known();
    for (;;) {
        take_users(world.node(), copy.state(), users);
        const KnownUsers& now = users.known();
        if (now.cluster == saved.cluster && now.settings.version == saved.settings.version) {
            // Newer users may also come from a peer, while the copy stays as it is.
            static_cast<void>(co_await world::with_deadline(
                world.scheduler(), world.mono_now() + kSaveUsersAgainAfter, until_changed(copy)));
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

void serve_users(World& world, world::Switchboard& switchboard, service::Users& users) {
    switchboard.connect(world::FrameFormat::kUsers, [&world, &users](const world::Frame& frame) {
        const auto theirs = base::from_bytes<UsersFrame>(frame.payload, "users", kUsersFrameFields);
        const KnownUsers& ours = users.known();
        if (!theirs || !users.is_known() || theirs->known.cluster != ours.cluster) {
            return;
        }
        const std::uint64_t version = theirs->known.settings.version;
        if (theirs->is_question && version < ours.settings.version) {
            send_users(world, frame.from, {.known = ours});
        } else if (!theirs->is_question && users.asks_peers) {
            users.offer(theirs->known);
        }
    });
}

Task<void> ask_for_users(World& world, const control::DirectoryClient& directory,
                         const control::Probes& probes, service::Users& users) {
    for (;; co_await world.sleep_for(kAskForUsersEvery)) {
        const control::Conditions own = probes.conditions_of(world.node());
        users.asks_peers =
            own.has(control::Condition::kDiskLow) || own.has(control::Condition::kDiskHangs);
        if (!users.asks_peers) {
            if (directory.is_fresh()) {
                co_await users.drop_false_news(world.budget(2s));
            }
            continue;
        }
        const KnownUsers& ours = users.known();
        const UsersFrame question{.is_question = true,
                                  .known = {ours.cluster, {.version = ours.settings.version}}};
        for (const NodeId node : probes.watched()) {
            send_users(world, world::control_address(node), question);
        }
    }
}

}  // namespace distkv::node
