#include <gtest/gtest.h>

#include "directory/history_test.h"

namespace distkv::directory::test {
namespace {

CreateKeyspace creation_of(std::string name, std::uint64_t when, Policy policy = {}) {
    return {std::move(name), std::move(policy), at(when), {{NodeId{1}}}};
}

TEST(DirectoryRename, ChangesNameAndUsersTogetherAndOnce) {
    State state = cluster_of(1);
    const KeyspaceId id = done(state, creation_of("shop", 5)).keyspace;
    RenameKeyspace rename{id, "shop", "store", 0, {{"access:user:app", "new"}}};
    refused(state, rename, Errc::kInvalid, "needs feature level 2");
    done(state, SetFeatureLevel{2});
    done(state, ChangeSettings{1, {{"access:user:app", "old"}}});
    refused(state, rename, Errc::kInvalid, "changed meanwhile");
    rename.settings_version = state.contents().settings.version;
    done_once(state, rename);
    EXPECT_EQ(state.keyspace_named("store"), id);
    EXPECT_EQ(state.contents().settings.text_of("access:user:app"), "new");
    EXPECT_EQ(State::decode(state.encode())->find(id)->former_name, "shop");

    unchanged(state, creation_of("shop", 5));  // A late retry.
    EXPECT_NE(done(state, creation_of("shop", 6)).keyspace, id);
    EXPECT_EQ(state.find(id)->former_name, "");
}

TEST(DirectoryRename, ARetryOfTheCreationIsRecognisedAfterSeveralRenames) {
    State state = cluster_of(1);
    done(state, SetFeatureLevel{2});
    const KeyspaceId id = done(state, creation_of("shop", 5)).keyspace;
    done(state, RenameKeyspace{id, "shop", "store", state.contents().settings.version});
    done(state, RenameKeyspace{id, "store", "mall", state.contents().settings.version});
    EXPECT_EQ(State::decode(state.encode())->find(id)->first_name, "shop");
    unchanged(state, creation_of("shop", 5));
    EXPECT_EQ(state.keyspace_named("shop"), std::nullopt);
}

TEST(DirectoryRename, TakesTheNameOfANewerKeyspaceThatIsBeingDropped) {
    State state = cluster_of(1);
    done(state, SetFeatureLevel{2});
    const KeyspaceId id = done(state, creation_of("restored", 5)).keyspace;
    const KeyspaceId newer = done(state, creation_of("shop", 6)).keyspace;
    const RenameKeyspace rename{id, "restored", "shop", state.contents().settings.version};
    refused(state, rename, Errc::kInvalid, "already exists");
    done(state, DropKeyspace{newer});
    done(state, rename);
    EXPECT_EQ(state.keyspace_named("shop"), id);
}

TEST(DirectoryRename, NamesWhatCannotFollow) {
    State state = cluster_of(1);
    done(state, SetFeatureLevel{2});
    const Policy closed{.access = model::Access::kClosed};
    const KeyspaceId id = done(state, creation_of("shop", 5)).keyspace;
    const KeyspaceId filled = done(state, creation_of("filled", 6, closed)).keyspace;
    const Policy of_view{.access = model::Access::kReadOnly, .view = "code", .source = id};
    const KeyspaceId view = done(state, creation_of("totals", 7, of_view)).keyspace;
    const std::uint64_t version = state.contents().settings.version;
    refused(state, RenameKeyspace{id, "shop", "A", version}, Errc::kInvalid, "needs a name");
    refused(state, RenameKeyspace{id, "shop", "b", version}, Errc::kInvalid, "'totals' reads it");
    refused(state, RenameKeyspace{view, "totals", "b", version}, Errc::kInvalid, "a view keeps");
    refused(state, RenameKeyspace{filled, "filled", "b", version}, Errc::kInvalid, "a restore");
}

}  // namespace
}  // namespace distkv::directory::test
