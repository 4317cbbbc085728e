#include "admin/keyspaces/settings.h"

#include "admin/small_planet_test.h"
#include "base/files_test.h"

namespace distkv::admin {
namespace {

TEST(KeyspaceSettings, EachExampleIsAcceptedAndWhatIsShownReadsBack) {
    const directory::State state = test::planet();
    SettingValues examples;
    for (const Setting& setting : keyspace_settings()) {
        EXPECT_TRUE(examples.take(fmt::format("{}={}", setting.name, setting.example), true));
    }
    KeyspaceDraft draft{state, {}};
    ASSERT_TRUE(examples.apply_to(draft));
    const std::string shown = to_json(SettingValues::of(draft.policy, state)).line();
    KeyspaceDraft again{state, {}};
    ASSERT_TRUE(from_json<SettingValues>(shown).value().apply_to(again)) << shown;
    EXPECT_EQ(again.policy, draft.policy);
    const directory::Command command = directory::SetPolicy{.policy = draft.policy};
    EXPECT_EQ(directory::decode_command(encode(command)).value(), command) << "all are stored";
}

TEST(KeyspaceSettings, AWrongWordIsExplained) {
    const auto error = [](const char* word) {
        return SettingValues().take(word, false).error().detail;
    };
    EXPECT_EQ(error("histroy=1h"), "unknown setting 'histroy'; did you mean 'history'?");
    EXPECT_EQ(error("history"), "setting 'history' needs a value, like history=24h");
    EXPECT_EQ(error("replication=two"), "replication: 'two' is not a whole number");
    EXPECT_TRUE(error("prefix=eu:").contains("cannot be changed"));
    SettingValues twice;
    EXPECT_TRUE(twice.take("history=1h", false));
    EXPECT_EQ(twice.take("history=2h", false).error().detail,
              "setting 'history' is given twice; give it once");
}

// DISTKV_REWRITE=1 rewrites the table, which ends the page.
TEST(KeyspaceSettings, TheReferencePageHoldsTheTable) {
    constexpr const char* kPage = "docs/reference/keyspace-settings.md";
    constexpr std::string_view kHead =
        "| setting | meaning | default | can be changed |\n|---|---|---|---|\n";
    const std::string page = base::file_text(kPage);
    std::string wanted = page.substr(0, page.find(kHead)).append(kHead);
    for (const Setting& each : keyspace_settings()) {
        wanted += fmt::format("| `{}={}` | {} | {} | {} |\n", each.name, each.example, each.help,
                              each.by_default, each.is_fixed ? "no" : "yes");
    }
    base::expect_file_holds(kPage, wanted);
}

}  // namespace
}  // namespace distkv::admin
