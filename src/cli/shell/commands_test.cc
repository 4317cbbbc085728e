#include "cli/shell/commands.h"

#include <cstdlib>

#include <gtest/gtest.h>

#include "cli/shell/shell.h"
#include "resp/command_table.h"

namespace distkv::cli {
namespace {

std::string with_blanks(const std::vector<std::string>& words) {
    std::string line;
    for (const std::string& word : words) {
        line += (line.empty() ? "" : " ") + word;
    }
    return line;
}

std::string certified(const std::string& line) {
    return with_blanks(with_certificate(words_of_line(line).value()).value_or(CommandWords()));
}

TEST(ShellCommands, AskForACertificateOnlyWhereItChangesNothing) {
    EXPECT_EQ(certified("get k"), "WITH CERTIFICATE get k");
    EXPECT_EQ(certified("XINFO stream k"), "WITH CERTIFICATE XINFO stream k");
    EXPECT_EQ(certified("with bounded 1s onlag fail get k"),
              "with bounded 1s onlag fail CERTIFICATE get k");
    for (const char* line :
         {"blpop k 0", "xread block 0 streams k $", "ping", "multi", "watch k", "scan 0",
          "publish a b", "asof 1s get k", "with certificate get k", "with strong certificate get k",
          "with strong", "with bounded", "with", "unknown k"}) {
        EXPECT_EQ(certified(line), "") << line;
    }
}

TEST(ShellCommands, KeepSecretsOutOfTheHistory) {
    for (const char* line : {"AUTH pw", "auth ann pw", "\"auth\" pw", "hello 3 AUTH ann pw",
                             "hello 3 auht ann pw", "ACL SETUSER ann >pw", "acl setusr ann >pw",
                             "auht pw", "auth \"pw", "session token", "config set requirepass pw",
                             "explain auth pw", "set url redis://ann:pw@host", "pw", ""}) {
        EXPECT_FALSE(may_be_saved(line)) << line;
    }
    for (const char* line : {"get k", "SET passport 1", "hello 3", "session", "client list"}) {
        EXPECT_TRUE(may_be_saved(line)) << line;
    }
}

TEST(ShellCommands, Complete) {
    for (const auto& [line, found] : {std::pair("hgeta", "hgetall"),
                                      {"HGE", "HGET HGETALL HGETDEL HGETEX"},
                                      {"client set", "setinfo setname"},
                                      {"with s", "strong session"},
                                      {"with bounded 1s zsc", "zscan zscore"},
                                      {"help xinfo st", "stream"},
                                      {"get ge", ""},
                                      {"set \"a ge", ""}}) {
        EXPECT_EQ(with_blanks(completions_of(line)), found) << line;
    }
}

TEST(ShellCommands, Hint) {
    EXPECT_TRUE(hint_for("hget k").starts_with("HGET key field: "));
    EXPECT_TRUE(hint_for("with strong get ").starts_with("GET key: "));
    EXPECT_TRUE(hint_for("client setname").starts_with("CLIENT SETNAME name: "));
    EXPECT_EQ(hint_for("nothing "), "");
    EXPECT_EQ(hint_for(""), "");
}

// A new command with arguments fails here until syntax.cc names them.
TEST(ShellCommands, EachSyntaxFitsTheArityOfItsCommand) {
    for (const resp::Command& row : resp::all_commands()) {
        int words = resp::is_subcommand(row) ? 2 : 1;
        int depth = 0;
        char before = ' ';
        for (const char each : arguments_of(row.name)) {
            depth += each == '[' ? 1 : each == ']' ? -1 : 0;
            words += depth == 0 && before == ' ' ? 1 : 0;
            before = each;
        }
        if (!std::holds_alternative<resp::Container>(row.how)) {
            EXPECT_EQ(words, std::abs(row.arity)) << row.name;
        }
    }
}

TEST(ShellCommands, ExecIsFoundBehindGuards) {
    EXPECT_EQ(command_name({"fence", "l", "t", "idempotent", "k", "exec"}), "exec");
    EXPECT_EQ(command_name({"idempotent", "k", "get", "exec"}), "idempotent");
}

TEST(ShellCommands, OptionsEndWhereTheCommandBegins) {
    std::vector<std::string> words{"cli", "--json", "--at", "a:1", "--user=b", "set", "--at", "-1"};
    EXPECT_EQ(with_blanks(take_shell_command(words)), "set --at -1");
    EXPECT_EQ(with_blanks(words), "cli --json --at a:1 --user=b");
    words = {"cli", "--at"};
    EXPECT_EQ(with_blanks(take_shell_command(words)), "");
}

}  // namespace
}  // namespace distkv::cli
