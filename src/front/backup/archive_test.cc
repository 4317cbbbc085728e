// Backups in a place in memory. tests/system/backup.py makes them of real nodes.
#include "backup/archive.h"

#include <gtest/gtest.h>

#include "backup/plan.h"
#include "backup/upkeep.h"

namespace distkv::backup {
namespace {

using model::Change;
using Files = std::map<std::string, Bytes>;

struct MemoryStore final : ObjectStore {
    explicit MemoryStore(Files& its) : files(its) {}

    Result<void> put(const std::string& path, Bytes bytes) override {
        EXPECT_TRUE(files.emplace(path, std::move(bytes)).second) << path << " is written twice";
        after_put(path);
        return {};
    }
    Result<Bytes> get(const std::string& path) override {
        return files.contains(path) ? Result<Bytes>(files[path]) : fail(Errc::kUnknown, path);
    }
    Result<void> remove(const std::string& path) override {
        files.erase(path);
        return {};
    }
    Result<std::vector<std::string>> list(const std::string& folder) override {
        std::set<std::string> names;
        for (const auto& [path, bytes] : files) {
            if (path.starts_with(folder)) {
                const std::string rest = path.substr(folder.size());
                names.insert(rest.contains('/') ? rest.substr(0, rest.find('/') + 1) : rest);
            }
        }
        return std::vector(names.begin(), names.end());
    }

    Files& files;
    std::function<void(const std::string& path)> after_put = [](const std::string&) {};
};

Hlc second(int number) {
    return Hlc::at(WallTime(std::chrono::seconds(number)));
}

Change written(std::string key, int at, std::uint64_t slot = 0) {
    return {.at = second(at), .slot = {slot}, .key = std::move(key), .event = "set", .value = "v"};
}

Change scanned(std::string key, std::uint64_t slot = 0) {
    Change change = written(std::move(key), 1000, slot);
    change.event = "snapshot";
    return change;
}

Change flushed(int at, SlotId until) {
    return {.at = second(at), .slot = {0}, .event = "flushdb", .flushed_until = until};
}

class Backups : public testing::Test {
protected:
    static Manifest base_at(int from, std::string cursor = "cursor") {
        return {.keyspace = "shop", .from = second(from), .cursor = std::move(cursor)};
    }

    Manifest run(Manifest before, int until, const std::vector<Change>& changes) {
        Writer writer(archive_, std::move(before), second(until - 1).physical(), ++runs_);
        for (const Change& change : changes) {
            EXPECT_TRUE(writer.add(change));
        }
        writer.manifest().until = second(until);
        EXPECT_TRUE(writer.finish());
        return writer.manifest();
    }

    // Returns the keys that a restore would write, or "-" if it refuses.
    std::string restored(std::optional<int> at) {
        Result<Plan> plan = Catalog::open(archive_).value().choose(
            "shop", {}, at ? std::optional(second(*at)) : std::nullopt);
        if (!plan || !plan->examine({})) {
            return "-";
        }
        std::string keys;
        Reader reader(plan->folder, plan->manifest, plan->moment);
        for (std::uint64_t number = 1; const auto change = reader.next().value(); ++number) {
            keys += plan->applies(*change, number) ? change->key : "";
        }
        return keys;
    }

    bool is_sound() { return verify(archive_, "", {}).has_value(); }
    std::uint64_t pruned(int oldest) {
        return prune(archive_, "", second(oldest).physical(), {}).value();
    }
    std::string file_ending(std::string_view end) {
        return std::ranges::find_if(files_, [end](auto& at) { return at.first.ends_with(end); })
            ->first;
    }

    Files files_;
    Archive archive_{std::make_unique<MemoryStore>(files_)};
    std::uint64_t runs_ = 0;
};

// Two partitions have merged a backlog each: from 12 to 15, and from 14 to 17.
TEST_F(Backups, AMomentWithinABacklogGoesBackToItsBeginning) {
    const auto backlog = [](int from, int until) {
        return Change{.at = second(from),
                      .slot = {0},
                      .key = model::hidden_key(model::Hidden::kBacklog, ""),
                      .cause = second(until)};
    };
    run(base_at(10), 20,
        {scanned("a"), written("b", 11), backlog(12, 15), written("c", 13), backlog(14, 17),
         written("d", 15), written("e", 17)});
    EXPECT_EQ(restored(13), "ab");
    EXPECT_EQ(restored(16), "ab");
    EXPECT_EQ(restored(17), "abcde");
}

TEST_F(Backups, VerifyFindsEveryFlippedBitAndEveryCut) {
    for (const std::optional<Key>& key : {std::optional<Key>(), std::optional(Key{1})}) {
        files_.clear();
        archive_.key = key;
        run(run(base_at(10), 20, {scanned("a"), written("b", 15)}), 30, {written("c", 25)});
        run({.from = second(30), .keyspaces = {"shop"}, .shared = "users"}, 30, {});
        ASSERT_EQ(files_.size(), 8U);
        for (auto& [path, bytes] : files_) {
            const Bytes whole = bytes;
            for (std::size_t bit = 0; bit < 8 * whole.size(); ++bit) {
                bytes = whole;
                bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << (bit % 8)));
                ASSERT_FALSE(is_sound()) << path << ", bit " << bit;
            }
            for (std::size_t size = 0; size < whole.size(); ++size) {
                bytes = whole.substr(0, size);
                ASSERT_FALSE(is_sound()) << path << ", size " << size;
            }
            bytes = whole;
        }
        EXPECT_TRUE(is_sound());
    }
}

TEST_F(Backups, SoundFilesInTheWrongPlaceAreFound) {
    run(run(base_at(10), 20, {scanned("a")}), 30, {written("b", 25)});
    const Files whole = files_;
    std::swap(files_[file_ending("0.data")], files_[file_ending("1.data")]);
    EXPECT_FALSE(is_sound());
    files_ = whole;
    std::swap(files_[file_ending("1.manifest")], files_[file_ending("2.manifest")]);
    EXPECT_FALSE(is_sound());
    files_ = whole;
    files_.erase(file_ending("1.data"));
    EXPECT_FALSE(is_sound());
    EXPECT_EQ(restored(30), "-");
    EXPECT_EQ(restored(20), "a") << "it does not need that file";
}

TEST_F(Backups, TheLossOfTheNewestManifestIsNoticed) {
    const Manifest first = run(base_at(10), 20, {scanned("a")});
    run(first, 30, {written("b", 25)});
    files_.erase(file_ending("2.manifest"));
    EXPECT_FALSE(is_sound());
    EXPECT_EQ(restored(std::nullopt), "-");
    EXPECT_EQ(restored(20), "a");
    EXPECT_FALSE(prune(archive_, "", second(100).physical(), {}));
    run(first, 40, {written("b", 25)});
    EXPECT_TRUE(is_sound());
    EXPECT_EQ(restored(std::nullopt), "ab");
    run({.keyspace = "other", .from = second(50)}, 50, {});
    files_.erase(file_ending("4.manifest"));
    EXPECT_FALSE(is_sound()) << "it was the only one of its folder";
}

TEST_F(Backups, TheLatestMomentMayBeOfAnOlderBase) {
    const Manifest older = run(base_at(10), 20, {scanned("a")});
    run(base_at(25), 26, {scanned("a")});
    run(older, 30, {written("b", 28)});
    EXPECT_EQ(restored(std::nullopt), "ab");
}

TEST_F(Backups, ARunFailsIfItsBaseIsPrunedWhileItEnds) {
    Writer writer(archive_, run(base_at(10), 20, {scanned("a")}), second(29).physical(), 9);
    writer.manifest().until = second(30);
    dynamic_cast<MemoryStore&>(*archive_.place).after_put = [this](const std::string&) {
        files_.erase(file_ending("1.done"));
        files_.erase(file_ending("1.manifest"));
        files_.erase(file_ending(".data"));
    };
    EXPECT_FALSE(writer.finish());
    EXPECT_TRUE(files_.empty());
}

TEST(Seal, OnlyTheKeyOpensItAndFindsAForgery) {
    const Key key = parse_key(std::string(64, 'a') + "\n").value();
    const Bytes sealed = seal("a secret", key);
    EXPECT_FALSE(sealed.contains("secret"));
    EXPECT_EQ(unseal(sealed, key).value(), "a secret");
    EXPECT_EQ(unseal(sealed, Key{}).error().code, Errc::kInvalid);
    EXPECT_EQ(unseal(sealed, std::nullopt).error().code, Errc::kInvalid);
    EXPECT_EQ(unseal(seal("forged", std::nullopt), key).error().code, Errc::kInvalid);
    for (std::size_t i = 0; i < sealed.size() - kDigestBytes; ++i) {
        Bytes forged = sealed.substr(0, sealed.size() - kDigestBytes);
        EXPECT_FALSE(unseal(forged.substr(0, i) + sha256_of(forged.substr(0, i)), key)) << i;
        forged[i] = static_cast<char>(forged[i] ^ 1);
        EXPECT_FALSE(unseal(forged + sha256_of(forged), key)) << i;
    }
    EXPECT_FALSE(parse_key("a password"));
    EXPECT_FALSE(parse_key(std::string(62, 'a') + "zz"));
    EXPECT_FALSE(unseal(seal(Bytes(kFileBytesMax + 1, 'x'), std::nullopt), std::nullopt));
}

TEST(Manifest, KeepsItsBytesAndNamesNoOtherFolder) {
    Manifest manifest{"k", {1}, {2}, true,  "c", {"s"}, {{"f", Bytes(32, 'D'), {3}}},
                      4,   5,   6,   {"o"}, "u"};
    EXPECT_EQ(base::hex(encode(manifest)),
              "01016b0100000000000000020000000000000001016301017301016620" + std::string(64, '4') +
                  "030000000000000004050601016f0175");
    EXPECT_EQ(decode_manifest(encode(manifest)).value(), manifest);
    manifest.files[0].name = "../f";
    EXPECT_FALSE(decode_manifest(encode(manifest)));
}

TEST_F(Backups, AFlushHidesAllThatCameBeforeInItsSlots) {
    run(base_at(10), 40,
        {scanned("a", 4), scanned("b", 5), written("c", 15, 4), flushed(20, {5}),
         written("d", 25, 4), flushed(30, {model::kSlots}), written("e", 35, 5)});
    EXPECT_EQ(restored(10), "ab");
    EXPECT_EQ(restored(19), "abc");
    EXPECT_EQ(restored(20), "b");
    EXPECT_EQ(restored(29), "bd");
    EXPECT_EQ(restored(std::nullopt), "e");
}

// Both begin and end in the same second. The place fails the test if a file is written twice.
TEST_F(Backups, TwoRunnersOrOneThatDiesTearNoBackup) {
    const Manifest base = run(base_at(10), 20, {scanned("a")});
    Writer slow(archive_, base, second(29).physical(), ++runs_);
    Change large = written("b", 25);
    large.value = Bytes(std::size_t{5} << 20, 'v');
    const std::size_t before = files_.size();
    ASSERT_TRUE(slow.add(large));
    ASSERT_GT(files_.size(), before);
    EXPECT_EQ(restored({}), "a") << "a run that dies here leaves the backup as it was";

    run(base, 30, {large});
    slow.manifest().until = second(30);
    ASSERT_TRUE(slow.finish());
    EXPECT_EQ(restored({}), "ab");
    EXPECT_TRUE(is_sound());
}

TEST_F(Backups, OnlyKeptMomentsAreRestored) {
    run(base_at(10), 20, {scanned("a"), written("b", 21)});
    run(base_at(30, ""), 30, {scanned("c")});
    run(base_at(50), 60, {scanned("d")});
    Writer killed(archive_, base_at(70), second(70).physical(), 0);
    Change large = scanned("e");
    large.value = Bytes(std::size_t{5} << 20, 'v');
    ASSERT_TRUE(killed.add(large));
    const std::map<int, std::string> expected{{9, "-"},  {20, "a"}, {21, "-"}, {30, "c"},
                                              {49, "c"}, {50, "d"}, {60, "d"}, {61, "-"}};
    for (const auto& [at, keys] : expected) {
        EXPECT_EQ(restored(at), keys) << at;
    }
    EXPECT_EQ(restored(std::nullopt), "d");
    EXPECT_TRUE(is_sound());
    EXPECT_EQ(pruned(100), 6U) << "the last run may still be at work";
    run(base_at(80), 80, {scanned("f")});
    EXPECT_EQ(pruned(100), 4U);
}

TEST_F(Backups, PruningKeepsTheBaseOfEveryKeptMoment) {
    run(run(base_at(10), 20, {scanned("a")}), 31, {written("b", 25)});
    run(base_at(30), 40, {scanned("c"), written("d", 35)});
    run(base_at(50, ""), 50, {scanned("e")});
    run(base_at(60, ""), 60, {scanned("f")});
    std::map<int, std::string> before;
    for (int at = 0; at < 70; ++at) {
        before[at] = restored(at);
    }
    for (int oldest = 0; oldest < 70; ++oldest) {
        pruned(oldest);
        for (int at = oldest; at < 70; ++at) {
            ASSERT_EQ(restored(at), before[at]) << oldest << " " << at;
        }
    }
    EXPECT_EQ(files_.size(), 3U);
}

// Without a journal, such a backup does not say whose it is.
TEST_F(Backups, AClusterOfRelease10GetsTheCopyThatItsOwnRunHasMade) {
    run(base_at(10, ""), 10, {scanned("a")});
    run(base_at(20, ""), 20, {scanned("b")});
    const Manifest cluster =
        run({.from = second(21), .keyspaces = {"shop"}, .shared = "u"}, 21, {});
    run(base_at(30, ""), 30, {scanned("c")});
    pruned(100);
    EXPECT_EQ(restored(10), "-");
    Catalog catalog = Catalog::open(archive_).value();
    const Reference shop = catalog.keyspaces_of(cluster).value().at(0);
    EXPECT_EQ(catalog.choose(shop.name, shop.identity, {}).value().moment, second(20));
}

TEST_F(Backups, NothingIsPrunedForABackupThatLacksAFile) {
    run(base_at(10), 20, {scanned("a")});
    const Manifest newest = run(base_at(30), 40, {scanned("b")});
    files_.erase(file_ending(newest.files[0].name));
    EXPECT_FALSE(prune(archive_, "", second(100).physical(), {}));
    EXPECT_EQ(restored(20), "a");
    EXPECT_FALSE(Writer(archive_, newest, {}, 0).finish());
}

TEST_F(Backups, OnlyADeepCheckFindsAChangeThatNoRestoreCanWrite) {
    const Change removed{.at = second(15), .slot = {0}, .key = "a", .is_whole = true};
    const Manifest first = run(base_at(10), 20, {removed, flushed(16, {5})});
    EXPECT_TRUE(verify(archive_, "", {}, true));
    Change bad = written("b", 25);
    bad.type = 200;
    run(first, 30, {bad});
    EXPECT_TRUE(is_sound());
    std::string said;
    EXPECT_FALSE(verify(archive_, "", {.note = [&](const auto& note) { said += note; }}, true));
    EXPECT_TRUE(said.contains("key \"b\" of shop cannot be restored")) << said;
}

}  // namespace
}  // namespace distkv::backup
