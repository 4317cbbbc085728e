#include <fstream>
#include <iterator>

#include <gtest/gtest.h>

#include "admin/keyspaces/settings.h"
#include "cli/verb_test.h"

namespace distkv::cli {
namespace {

struct Refusal {
    const char* line;
    const char* says;
};

// Each message says what was wrong and what to do.
TEST(CommandLine, RefusesWithAReason) {
    for (const Refusal& c : std::vector<Refusal>{
             {"smi", "distkv has no verb 'smi'; did you mean 'sim'?"},
             {"--bogus", "distkv has no option '--bogus'; distkv --help shows the usage"},
             {"help phsyics", "distkv has no verb 'phsyics'; did you mean 'physics'?"},
             {"help sim clustr", "distkv sim has no verb 'clustr'; did you mean 'cluster'?"},
             {"bench raft", "distkv bench has no verb 'raft'"},
             {"sim clustr", "distkv sim has no verb 'clustr'; did you mean 'cluster'?"},
             {"sim cluster --nodse 3", "has no option '--nodse'; did you mean '--nodes'?"},
             {"sim cluster --sed=3", "has no option '--sed=3'; did you mean '--seed'?"},
             {"sim cluster foo", "distkv sim cluster takes no 'foo'"},
             {"sim cluster --nodes 0", "--nodes: '0' is out of range; use 1 to 300"},
             {"sim cluster --nodes 301", "1 to 300"},
             {"sim cluster --nodes x", "'x' is not a whole number"},
             {"sim cluster --nodes", "--nodes needs a value; distkv sim cluster --help"},
             {"sim cluster --seed -1", "--seed"},
             {"sim cluster --seed 18446744073709551616", "too large"},
             {"sim cluster --seed 1 --seed 2", "--seed is given more than once; give it once"},
             {"sim cluster --seeds 0", "1 to 1,000,000"},
             {"sim cluster --seeds 1000001", "1 to 1,000,000"},
             {"sim cluster --seed 18446744073709551615 --seeds 2", "exceed 2^64-1"},
             {"sim cluster --for 59s", "too short"},
             {"sim cluster --for 25h", "too long"},
             {"sim cluster --for 10", "not a duration"},
             {"sim cluster --regions 3 --for 60s", "too short for a cluster to grow"},
             {"sim cluster --jobs 0", "1 to 256"},
             {"sim cluster --json=3", "--json takes no value"},
             {"sim cluster --seeds 2 --trace /dev/null", "--trace writes the events of one run"},
             {"sim cluster --hash-list /nonexistent/x", "cannot write /nonexistent/x"},
             {"sim cluster --trace /nonexistent/x", "cannot write /nonexistent/x"},
             {"sim demo --seed x", "'x' is not a whole number"},
             {"physics us-east", "1 place; name 2 to 64"},
             {"physics us-est eu-west", "did you mean 'us-east'?"},
             {"physics budgte x", "distkv physics has no verb 'budgte'; did you mean 'budget'?"},
             {"physics us-east virginia", "already listed"},
             {"physics 91,0 us-east", "latitude goes from -90 to 90"},
             {"physics us-east tokyo --cut us-east", "is not a link between two of the places"},
             {"physics us-east tokyo --cut us-east-lagos", "is not a link"},
             {"physics us-east tokyo --route-factor 0.5", "1 to 100"},
             {"physics us-east tokyo --route-factor nan", "1 to 100"},
             {"physics budget", "distkv physics budget needs FILE; distkv physics budget --help"},
             {"physics budget /nonexistent", "cannot read /nonexistent"},
             {"physics budget /dev/zero", "cannot read /dev/zero"},
             {"physics us-east tokyo --cut", "--cut needs a value"},
             {"physics cone a@b", "distkv physics cone needs PLACE@TIME and PLACE@TIME; "},
             {"physics cone us-east x", "is not an event"},
             {"physics cone nowhere@2026-11-20T10:15:00Z lagos@2026-11-20T10:15:00Z",
              "unknown place"},
             {"clock --limit 0s", "too short"},
             {"clock --declared 2h", "too long"},
             {"log verify", "distkv log verify needs DIR"},
             {"store stats", "distkv store stats needs DIR"},
             {"keyspace set shop", "distkv keyspace set needs "},
             {"keyspace set shop colour=red", "unknown setting 'colour'; use regions, home, "},
             {"keyspace set shop histroy=1h", "unknown setting 'histroy'; did you mean 'history'?"},
             {"keyspace set shop prefix=eu:", "setting 'prefix' cannot be changed"},
             {"keyspace create shop replication=four", "'four' is not a whole number"},
             {"region pause", "distkv region pause needs REGION"},
             {"region add fra --at 50.1,8.7", "use --place 50.1,8.7"},
             {"keyspace set Shop! history=1h", "'Shop!' is not a keyspace name"},
             {"clock now", "distkv clock takes no 'now'"},
         }) {
        const Ran ran = run_line(c.line);
        EXPECT_EQ(ran.code, Exit::kBadUsage) << c.line;
        EXPECT_EQ(ran.out, "") << c.line;
        EXPECT_TRUE(ran.err.starts_with("distkv: ")) << c.line << '\n' << ran.err;
        EXPECT_NE(ran.err.find(c.says), std::string::npos) << c.line << '\n' << ran.err;
        EXPECT_NE(ran.err.find_first_of(";:", 8), std::string::npos) << c.line << '\n' << ran.err;
    }
}

TEST(CommandLine, TheRouterRefusesWithAReason) {
    for (const Refusal& c : std::vector<Refusal>{
             {"router us-east",
              "'us-east' is not a node; use one like us-east=https://10.0.0.1:8009"},
             {"router us-east=host", "is not a node"},
             {"router us-est=host:1", "did you mean 'us-east'?"},
             {"router fra@91,0=host:1", "latitude goes from -90 to 90"},
             {"router --listen 0.0.0.0:8009 us-east=host:1", "or --insecure"},
             {"router --listen [::]:8009 us-east=host:1", "or --insecure"},
             {"router us-east=host:1", "to host:1 in the clear; use https://, or --insecure"},
             {"router --ca ca.pem us-east=http://[fd00::1]", "to [fd00::1]:80 in the clear"},
             {"router us-east=rediss://host", "is not a node"},
             {"router us-east=https://ann:secret@host", "takes no user or password"},
             {"router --ca missing.pem us-east=host:1", "TLS authority missing.pem"},
             {"router --listen-cert a.pem us-east=[::1]:1", "both --listen-cert and --listen-key"},
             {"router --listen 8009 us-east=host:1", "--listen: "},
         }) {
        const Ran ran = run_line(c.line);
        EXPECT_EQ(ran.code, Exit::kBadUsage) << c.line;
        EXPECT_TRUE(ran.err.contains(c.says)) << c.line << '\n' << ran.err;
    }
}

TEST(CommandLine, TheVerbsOfCoordinationRefuseBeforeTheyAsk) {
    for (const Refusal& c : std::vector<Refusal>{
             {"lock acquire report", "distkv lock acquire needs NAME and TIME"},
             {"lock acquire report 30", "not a duration"},
             {"reservation reserve seats a -1", "'-1' is not a whole number"},
             {"reservation reserve seats a 1 --ttl 10ms", "too short"},
             {"reservation show", "distkv reservation show needs STOCK;"},
             {"saga list --limit 0", "out of range"},
             {"saga run trip \"INCR", "is no command"},
             {"saga run trip PING UNDO", "is no command"},
         }) {
        const Ran ran = run_line(c.line);
        EXPECT_EQ(ran.code, Exit::kBadUsage) << c.line;
        EXPECT_TRUE(ran.err.contains(c.says)) << c.line << '\n' << ran.err;
    }
    EXPECT_TRUE(run_words({"saga", "run", "trip", "UNDO DECR a"}).err.contains("follows no step"));
}

TEST(CommandLine, WhoReadsJsonGetsMistakesAsJson) {
    const Ran ran = run_line("cluster statsu --json");
    EXPECT_EQ(ran.code, Exit::kBadUsage);
    EXPECT_EQ(ran.err, "");
    EXPECT_EQ(ran.out, R"({"error":"distkv cluster has no verb 'statsu'; did you mean 'status'?"})"
                       "\n");
    EXPECT_EQ(run_line("cluster statsu --json=true").out, ran.out);
}

TEST(CommandLine, BareVerbsAndHelpTeach) {
    for (const char* line : {"", "help", "--help", "-h"}) {
        const Ran ran = run_line(line);
        EXPECT_EQ(ran.code, Exit::kFine) << line;
        for (const char* verb : {"  sim  ", "  physics  ", "  clock  ", "Try:"}) {
            EXPECT_NE(ran.out.find(verb), std::string::npos) << line;
        }
    }
    EXPECT_NE(run_line("sim").out.find("cluster"), std::string::npos);
    EXPECT_EQ(run_line("physics").out, run_line("physics --help").out);
    EXPECT_EQ(run_line("help sim cluster").out, run_line("sim cluster --help").out);
    EXPECT_NE(run_line("physics budget --help").out.find("[services.web]"), std::string::npos);
    EXPECT_NE(run_line("sim cluster --help").out.find("distkv sim cluster --"), std::string::npos);
    EXPECT_NE(run_line("physics cone --help").out.find("Timelike"), std::string::npos)
        << "every level has a help of its own";
}

// Returns the help below the lists of options and verbs.
std::string footer_of(const std::string& verb) {
    const std::string help = run_line("help " + verb).out;
    std::size_t at = 0;
    for (const char* title : {"\nOptions:\n", "\nLogin:\n", "\nSubcommands:\n"}) {
        at = help.contains(title) ? help.find("\n\n", help.find(title)) : at;
    }
    return help.substr(help.find_first_not_of('\n', at));
}

void expect_help_below(const std::string& parent, std::set<std::string>& footers) {
    std::vector<std::string> words{"complete"};
    std::istringstream path(parent);
    std::copy(std::istream_iterator<std::string>(path), {}, std::back_inserter(words));
    words.emplace_back();
    std::istringstream verbs(run_words(words).out);
    for (std::string line; std::getline(verbs, line);) {
        const std::string verb = parent + line.substr(0, line.find('\t'));
        const std::string help = run_line("help " + verb).out;
        const std::string footer = footer_of(verb);
        EXPECT_TRUE(footers.insert(footer).second) << verb << " has the help of another verb";
        const std::size_t example = footer.find("distkv " + verb, footer.find("\nTry:\n"));
        EXPECT_NE(example, std::string::npos) << verb << " has no example";
        // The examples of a verb without subverbs use only its options.
        std::istringstream used(
            help.contains("\nSubcommands:") ? "" : footer.substr(footer.find("\nTry:") + 1));
        bool is_ours = true;
        for (std::string word; used >> word;) {
            is_ours = word == "distkv" || (is_ours && word != "|");
            EXPECT_TRUE(!is_ours || !word.starts_with("--") || help.contains("\n  " + word + " "))
                << verb << " has no " << word;
        }
        expect_help_below(verb + " ", footers);
    }
}

TEST(CommandLine, EachVerbHasHelpOfItsOwnWithAnExample) {
    std::set<std::string> footers;
    expect_help_below("", footers);
    EXPECT_GT(footers.size(), 60U);
}

TEST(CommandLine, HelpListsTheSettingsThatAVerbTakes) {
    for (const admin::Setting& setting : admin::keyspace_settings()) {
        const std::string line = "\n  " + std::string(setting.name) + "=";
        EXPECT_TRUE(run_line("keyspace create --help").out.contains(line)) << line;
        EXPECT_EQ(run_line("keyspace set --help").out.contains(line), !setting.is_fixed) << line;
    }
}

// An output that accepts nothing, like a full disk.
struct Nowhere : std::streambuf {};

TEST(CommandLine, AnAnswerThatCannotBeWrittenIsNoSuccess) {
    for (const char* verb : {"help", "physics", "sim"}) {
        Nowhere nowhere;
        std::ostream out(&nowhere);
        std::ostringstream err;
        EXPECT_EQ(run_command_line({verb}, {.out = out, .err = err}), Exit::kRefused) << verb;
        EXPECT_EQ(err.str(), "distkv: could not write all of the output; is the disk full?\n");
    }
}

TEST(CommandLine, EachMistakeInTheSettingsHasItsOwnLine) {
    const std::string path = testing::TempDir() + "two-mistakes.toml";
    std::ofstream(path) << "data = \"/nonexistent\"\n";
    const Ran ran = run_words({"server", "--config", path});
    EXPECT_EQ(ran.code, Exit::kBadUsage);
    EXPECT_TRUE(ran.err.contains("did you mean 'node.data'?\ndistkv: ")) << ran.err;
}

TEST(CommandLine, SaysItsVersion) {
    EXPECT_EQ(run_line("--version").out, "distkv 1.1.0\n");
}

TEST(CommandLine, LimitsWhatAStrangerSends) {
    EXPECT_EQ(run_words(std::vector<std::string>(10'000, "sim")).code, Exit::kBadUsage);
    EXPECT_EQ(run_words({std::string(1'000'000, 'x')}).code, Exit::kBadUsage);
    const std::string red = "\x1b[31msim";
    for (const std::vector<std::string>& words : std::vector<std::vector<std::string>>{
             {red},
             {"physics", red, "tokyo"},
             {"physics", "budget", red},
             {"physics", "cone", red + "@x", "tokyo@x"},
             {"sim", "cluster", "--hash-list", "/nonexistent/" + red},
             {"log", "verify", red},
             {"store", "stats", red},
         }) {
        const Ran ran = run_words(words);
        EXPECT_EQ(ran.code, Exit::kBadUsage) << ran.err;
        EXPECT_NE(ran.err.find("?[31msim"), std::string::npos) << ran.err;
        EXPECT_EQ(ran.err.find('\x1b'), std::string::npos) << ran.err;
    }
}

}  // namespace
}  // namespace distkv::cli
