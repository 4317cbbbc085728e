#include "node/joining/identity.h"

#include "base/crc32c.h"
#include "directory/check.h"
#include "geo/geography.h"

namespace distkv::node {

namespace {

constexpr const char* kFile = "identity";
constexpr std::string_view kTitle = "DistKV data directory, format ";
constexpr std::uint64_t kFormat = 16;
constexpr std::size_t kChecksumLineBytes = sizeof "checksum 00000000";  // With its newline.

// A line has at most three numbers and an endpoint, and each possible node has one line.
constexpr std::size_t kFileBytesMax = (directory::kNodesMax + 8) * 512;
static_assert(directory::kEndpointBytesMax + 100 < 512);

// A directory with only these counts as empty: an interrupted first write of the file, and what
// some file systems put at their mount point.
constexpr std::array<std::string_view, 2> kIgnoredFiles{"identity.new", "lost+found/"};

std::string checksum_line(ByteView lines) {
    return fmt::format("checksum {:08x}\n", base::crc32c(lines));
}

// Whether the identity can be written so that it can be read back.
bool is_sound(const Identity& identity) {
    const auto is_seat = [](const control::Seat& seat) {
        return seat.node != NodeId{} && directory::is_endpoint(seat.endpoint);
    };
    if (identity.incarnation == directory::Incarnation{} || !identity.member) {
        return identity.incarnation != directory::Incarnation{};
    }
    const Membership& member = *identity.member;
    return member.cluster != base::ClusterId{} && directory::is_name(member.cluster_name) &&
           member.node != NodeId{} && directory::is_name(member.region) &&
           member.feature_level >= 1 && member.seats.size() <= directory::kNodesMax &&
           std::ranges::all_of(member.seats, is_seat);
}

// ---- Reading. It is lenient, because decode_identity() encodes the result again and compares it.

std::string_view take_until(std::string_view& text, char end) {
    const std::string_view taken = text.substr(0, text.find(end));
    text.remove_prefix(std::min(taken.size() + 1, text.size()));
    return taken;
}

std::uint64_t number_of(std::string_view word, int radix = 10) {
    return base::to_number<std::uint64_t>(word, radix).value_or(0);
}

void read_line(std::string_view line, Identity& identity) {
    const std::string_view what = take_until(line, ' ');
    if (what == "incarnation") {
        for (std::uint8_t& byte : identity.incarnation.bytes) {
            byte = static_cast<std::uint8_t>(number_of(line.substr(0, 2), 16));
            line.remove_prefix(std::min<std::size_t>(2, line.size()));
        }
        return;
    }
    Membership& member = identity.member ? *identity.member : identity.member.emplace();
    if (what == "cluster") {
        member.cluster = {number_of(take_until(line, ' '))};
        member.cluster_name = line;
    } else if (what == "node") {
        member.node = {number_of(line)};
    } else if (what == "region") {
        member.region = line;
    } else if (what == "feature_level") {
        member.feature_level = number_of(line);
    } else if (what == "locked") {
        member.is_locked = true;
    } else if (what == "seat") {
        const NodeId node{number_of(take_until(line, ' '))};
        const raft::ReplicaId replica{number_of(take_until(line, ' '))};
        member.seats.push_back({.node = node, .replica = replica, .endpoint = std::string(line)});
    }
}

// ---- The directory

Result<void> check(const Identity& identity, const Settings& settings) {
    if (!identity.member) {
        return {};
    }
    const Membership& member = *identity.member;
    if (const std::uint64_t known = feature_level_known(settings); member.feature_level > known) {
        return fail(
            Errc::kInvalid, "{} has been at feature level {}, and this node knows only {}{}",
            settings.data, member.feature_level, known,
            settings.feature_level_max == 0
                ? ": its program is too old; use a later one"
                : " (cluster.feature_level_max); use " + std::to_string(member.feature_level));
    }
    const auto other = [&settings](ByteView name, ByteView is, ByteView said) {
        return fail(Errc::kInvalid,
                    "{0} belongs to a node of {1} {2}, and the settings say {3}; use {2}, or an "
                    "empty directory for a new node",
                    settings.data, name, is, said);
    };
    if (!settings.cluster_name.empty() && settings.cluster_name != member.cluster_name) {
        return other("cluster", member.cluster_name, settings.cluster_name);
    }
    if (!geo::is_same_place(settings.region, member.region)) {
        return other("region", member.region, settings.region);
    }
    if (settings.is_exposed() && !member.is_locked) {
        return fail(Errc::kInvalid,
                    "the cluster in " + settings.data +
                        " has no password, and [listen] would open it to other machines. Start the "
                        "node as before, run `redis-cli ACL SETUSER default '>PASSWORD'`, and then "
                        "change [listen]; or set insecure = true");
    }
    return {};
}

Task<Result<Identity>> prepare(World& world, const std::string& data) {
    const auto names = co_await world.disk().list("");
    if (!names && names.error().code != Errc::kNotFound) {
        co_return std::unexpected(names.error());
    }
    for (const std::string& name : names.value_or(std::vector<std::string>{})) {
        if (std::ranges::find(kIgnoredFiles, name) == kIgnoredFiles.end()) {
            co_return fail(Errc::kInvalid,
                           data + " has files, such as " + base::quoted(name) +
                               ", and no file `identity`: they belong to another program, or that "
                               "file is lost. Nothing was changed; use an empty directory");
        }
    }
    Identity identity;
    for (std::uint8_t& byte : identity.incarnation.bytes) {
        byte = static_cast<std::uint8_t>(world.rng().next());
    }
    if (!MUTANT(node_forgets_incarnation)) {
        CO_TRY(co_await save_identity(world, identity));
    }
    co_return identity;
}

}  // namespace

std::string encode(const Identity& identity) {
    const auto& drawn = identity.incarnation.bytes;
    std::string text = fmt::format("{}{}\nincarnation {}\n", kTitle, kFormat,
                                   base::hex(Bytes(drawn.begin(), drawn.end())));
    if (identity.member) {
        const Membership& member = *identity.member;
        text += fmt::format("cluster {} {}\nnode {}\nregion {}\nfeature_level {}\n", member.cluster,
                            member.cluster_name, member.node, member.region, member.feature_level);
        text += member.is_locked ? "locked\n" : "";
        for (const control::Seat& seat : member.seats) {
            text += fmt::format("seat {} {} {}\n", seat.node, seat.replica, seat.endpoint);
        }
    }
    return text + checksum_line(text);
}

Result<Identity> decode_identity(ByteView text) {
    std::string_view lines =
        text.substr(0, text.size() - std::min(text.size(), kChecksumLineBytes));
    if (text.substr(lines.size()) != checksum_line(lines) || !lines.starts_with(kTitle)) {
        return fail(Errc::kCorrupt,
                    "its checksum does not match: it is damaged, or was changed by hand");
    }
    const std::uint64_t format = number_of(take_until(lines, '\n').substr(kTitle.size()));
    if (format != kFormat) {
        return fail(Errc::kInvalid,
                    "the directory has format {}, and this program reads only format "
                    "{}. Use the program that wrote it, or an empty directory",
                    format, kFormat);
    }
    Identity identity;
    while (!lines.empty()) {
        read_line(take_until(lines, '\n'), identity);
    }
    if (!is_sound(identity) || encode(identity) != text) {
        return fail(Errc::kCorrupt, "it is not an identity file");
    }
    return identity;
}

Task<Result<Identity>> open_identity(World& world, Settings settings) {
    const auto text = co_await world.disk().read_all(kFile, kFileBytesMax);
    if (!text && text.error().code == Errc::kNotFound) {
        co_return co_await prepare(world, settings.data);
    }
    auto identity = text ? decode_identity(*text) : Result<Identity>(std::unexpected(text.error()));
    if (!identity) {
        co_return fail(identity.error().code,
                       settings.data + "/" + kFile + " cannot be read: " + identity.error().detail);
    }
    CO_TRY(check(*identity, settings));
    co_return identity;
}

Task<Result<void>> save_identity(World& world, Identity identity) {
    if (!is_sound(identity)) {  // Some of it came from other nodes.
        co_return fail(Errc::kInvalid, "the identity is not valid: " + encode(identity));
    }
    co_return co_await world.disk().replace(kFile, encode(identity));
}

}  // namespace distkv::node
