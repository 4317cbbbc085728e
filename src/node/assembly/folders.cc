#include "node/assembly/folders.h"

#include "base/crc32c.h"
#include "world/deadline.h"

namespace distkv::node {

namespace {

constexpr const char* kReactorsFile = "reactors";
constexpr std::size_t kFolderFileBytesMax = 128;
constexpr Duration kRoundEvery = std::chrono::seconds(1);

std::string owner_file(std::size_t reactor) {
    return world::folder_of({reactor}) + "owner";
}

Task<Result<std::string>> read_or(World& world, std::string path, std::string missing) {
    auto text = co_await world.disk().read_all(std::move(path), kFolderFileBytesMax);
    co_return text || text.error().code != Errc::kNotFound ? text : missing;
}

std::string round_file(std::size_t reactor) {
    return world::folder_of({reactor}) + "round";
}

std::string round_text(std::uint64_t round) {
    return fmt::format("{} {}\n", round, base::crc32c(std::to_string(round)));
}

// Returns each round that occurs, with one reactor whose folder has it. A missing or damaged file
// is ignored, because release 1.0 does not write these files.
Task<std::map<std::uint64_t, std::size_t>> read_rounds(World& world, std::size_t folders) {
    std::map<std::uint64_t, std::size_t> rounds;
    for (std::size_t reactor = 0; reactor < folders; ++reactor) {
        const std::string text = (co_await read_or(world, round_file(reactor), "")).value_or("");
        std::uint64_t round = 0;
        std::from_chars(text.data(), text.data() + text.size(), round);
        if (text == round_text(round)) {
            rounds.emplace(round, reactor);
        }
    }
    co_return rounds;
}

Task<Result<void>> check_rounds(World& world, std::size_t folders) {
    const auto rounds = co_await read_rounds(world, folders);
    if (rounds.empty() || rounds.rbegin()->first - rounds.begin()->first <= 1) {
        co_return Result<void>();
    }
    const std::size_t old = rounds.begin()->second;
    co_return fail(Errc::kInvalid,
                   "{} is an older copy than the rest of the data directory; put the newest one "
                   "back, or empty the directory and join as a new node. To start without the "
                   "later writes, delete the file `{}`",
                   old == 0 ? "what lies beside the folders reactor-N"
                            : "the folder " + world::folder_of({old}),
                   round_file(old));
}

// If the disk refuses a write, the next call repeats that round.
Task<void> write_rounds(World& world, std::uint64_t& next, std::uint64_t count) {
    for (const std::uint64_t end = next + count; next < end; ++next) {
        for (std::size_t reactor = 0; reactor < world.reactor_count(); ++reactor) {
            const auto saved = co_await world.disk().replace(round_file(reactor), round_text(next));
            if (!saved) {
                world.log().warn("round_not_saved", {{"error", saved.error()}});
                co_return;
            }
        }
    }
}

Task<Result<void>> await_wish_to_stop(World& world) {
    while (!world.stopping()) {
        co_await world.stop_signal().wait();
    }
    co_return Result<void>();
}

}  // namespace

// A folder that has an owner counts even if the file `reactors` does not include it yet.
Task<Result<std::size_t>> count_folders(World& world) {
    const std::string text = CO_TRY(co_await read_or(world, kReactorsFile, "1"));
    std::size_t count = 0;
    std::from_chars(text.data(), text.data() + text.size(), count);
    if (count == 0 || count > base::limits::kReactorsMax) {
        co_return fail(Errc::kCorrupt,
                       "the file `reactors` in the data directory is damaged; it must hold "
                       "the number of folders reactor-N, plus one");
    }
    while (!CO_TRY(co_await read_or(world, owner_file(count), "")).empty()) {
        ++count;
    }
    co_return count;
}

Task<Result<void>> open_folders(World& world, directory::Incarnation owner) {
    const std::size_t had = CO_TRY(co_await count_folders(world));
    CHECK(had <= world.reactor_count());
    for (std::size_t reactor = 1; reactor < world.reactor_count(); ++reactor) {
        const std::string text = fmt::format(
            "{} {}\n", base::hex(Bytes(owner.bytes.begin(), owner.bytes.end())), reactor);
        if (reactor >= had) {
            // An earlier use of the folder may have left a round.
            CO_TRY(co_await world.disk().replace(round_file(reactor), ""));
            CO_TRY(co_await world.disk().replace(owner_file(reactor), text));
        } else if (CO_TRY(co_await read_or(world, owner_file(reactor), "")) != text) {
            co_return fail(Errc::kInvalid,
                           "the folder {} of the data directory is missing, or is another one; "
                           "put it back, or empty the directory and join as a new node",
                           world::folder_of({reactor}));
        }
    }
    const std::string count = fmt::format("{}\n", world.reactor_count());
    // The file is written only if it changes, so that a node can start on a full disk.
    if (CO_TRY(co_await read_or(world, kReactorsFile, "")) != count) {
        CO_TRY(co_await world.disk().replace(kReactorsFile, count));
    }
    co_return co_await check_rounds(world, had);
}

// The first write completes a round that a crash may have interrupted. Two further rounds are
// written at the start and at the stop, so that a copy from before is at least two rounds behind,
// however short the run is.
Task<void> count_rounds(World& world) {
    const auto rounds = co_await read_rounds(world, world.reactor_count());
    std::uint64_t next = rounds.empty() ? 0 : rounds.rbegin()->first;
    co_await write_rounds(world, next, 3);
    while (!co_await world::with_deadline(world.scheduler(), world.mono_now() + kRoundEvery,
                                          await_wish_to_stop(world))) {
        co_await write_rounds(world, next, 1);
    }
    co_await write_rounds(world, next, 2);
}

Task<Result<void>> give_up_folders(World& world, std::size_t keep) {
    CO_TRY(co_await world.disk().replace(kReactorsFile, fmt::format("{}\n", keep)));
    for (std::size_t reactor = world.reactor_count(); reactor-- > keep;) {
        CO_TRY(co_await world.disk().replace(owner_file(reactor), ""));
    }
    co_return Result<void>();
}

}  // namespace distkv::node
