#include "node/recovery/file.h"

#include "base/codec.h"
#include "base/crc32c.h"
#include "control/directory_copy.h"
#include "multiraft/host.h"

namespace distkv::node {

namespace {

constexpr const char* kRecoveryFile = "recovery";

}  // namespace

Task<Result<void>> save_recovery(World& world, Recovery recovery) {
    const Bytes bytes = encode(recovery);
    base::Encoder out;
    out.fixed(base::crc32c(bytes));
    out.raw(bytes);
    co_return co_await world.disk().replace(kRecoveryFile, std::move(out).take());
}

Task<Result<std::optional<Recovery>>> load_recovery(World& world) {
    auto file = co_await world.disk().read_all(kRecoveryFile, 2 * kRecoveryBytesMax);
    if (!file && file.error().code == Errc::kNotFound) {
        co_return std::optional<Recovery>();
    }
    const Bytes bytes = CO_TRY(std::move(file));
    base::Decoder in(bytes);
    const auto checksum = in.fixed<std::uint32_t>();
    if (!checksum || *checksum != base::crc32c(in.rest())) {
        co_return fail(
            Errc::kCorrupt,
            "the file `recovery` in the data directory is damaged; copy it from another survivor");
    }
    co_return std::optional(CO_TRY(decode_recovery(in.rest())));
}

Task<Result<Identity>> finish_recovery(World& world, Identity identity) {
    const std::optional<Recovery> recovery = CO_TRY(co_await load_recovery(world));
    Membership& self = *identity.member;
    if (!recovery || recovery->from != self.cluster || !recovery->keeps(self.node)) {
        co_return identity;
    }
    const directory::Contents& contents = recovery->directory;
    multiraft::GroupSpec spec{.group = directory::kDirectoryGroup,
                              .replica = contents.members.at(self.node).directory_replica};
    for (const auto& [node, member] : contents.members) {
        if (!member.is_removed()) {
            auto& list = member.directory_voter ? spec.membership.voters : spec.membership.learners;
            list.push_back({.id = member.directory_replica});
            std::ranges::sort(list, {}, &raft::Member::id);
        }
    }
    control::DirectoryCopy copy(world);
    copy.replace(CO_TRY(directory::State::decode(contents.encode())));
    control::DirectoryMachine machine(world, "directory", copy, model::kFeatureLevelKnown);
    CO_TRY(co_await multiraft::refound(world, std::move(spec), machine));
    self.cluster = contents.cluster.id;
    std::erase_if(self.seats,
                  [&](const control::Seat& seat) { return !recovery->keeps(seat.node); });
    CO_TRY(co_await save_identity(world, identity));
    world.log().warn("cluster_recovered", {{"from", recovery->from}, {"to", self.cluster}});
    co_return identity;
}

}  // namespace distkv::node
