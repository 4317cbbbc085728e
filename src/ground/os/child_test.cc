#include "os/child.h"

#include <cerrno>
#include <csignal>

#include <gtest/gtest.h>

namespace distkv::os {
namespace {

// Far beyond what any of the waits need, also under a sanitizer on a busy machine.
constexpr Duration kTestTimeout = 20s;

Child started(const std::vector<std::string>& words) {
    return Child::start(words).value();
}

Child shell(const std::string& script) {
    return started({"sh", "-c", script});
}

// Prints `first` at once, and `second` when it gets SIGUSR1. Then it stays.
Child speaking_twice(const std::string& first, const std::string& second) {
    const std::string script =
        R"(trap 'printf "$1"' USR1; printf "ready\n$0"; while :; do sleep 0.01; done)";
    Child child = started({"sh", "-c", script, first, second});
    EXPECT_EQ(child.hear(kTestTimeout).value(), "ready");
    return child;
}

bool is_there(pid_t pid) {
    return ::kill(pid, 0) == 0 || errno != ESRCH;
}

TEST(Child, LinesAreHeardOneByOne) {
    const std::string longer(20'000, 'x');  // More than one read takes.
    Child child = started({"printf", "%s\n", "two words", "", longer});
    EXPECT_EQ(child.hear(kTestTimeout).value(), "two words");
    EXPECT_EQ(child.hear(kTestTimeout).value(), "");
    EXPECT_EQ(child.hear(kTestTimeout).value(), longer);
}

TEST(Child, ArgumentsAreWordsAsTheyAre) {
    Child echo = started({"printf", "%s|", "a b", "$HOME", "\n"});
    EXPECT_EQ(echo.hear(kTestTimeout).value(), "a b|$HOME|");
}

TEST(Child, AProgramThatDoesNotExistIsNamed) {
    for (const char* program : {"/no/such/program", "distkv-no-such-program"}) {
        const auto child = Child::start({program});
        ASSERT_FALSE(child.has_value());
        EXPECT_EQ(child.error().code, Errc::kNotFound);
        EXPECT_TRUE(child.error().detail.contains(std::string("cannot run ") + program))
            << child.error().detail;
    }
}

TEST(Child, TheTimeoutEndsTheWait) {
    Child child = speaking_twice("", "later\n");
    const MonoTime begun = mono_now();
    EXPECT_EQ(child.hear(20ms).error().code, Errc::kRetry);
    EXPECT_GE(mono_now() - begun, 20ms);
    EXPECT_EQ(child.hear(0ms).error().code, Errc::kRetry);
    ::kill(child.pid(), SIGUSR1);
    EXPECT_EQ(child.hear(kTestTimeout).value(), "later");
}

TEST(Child, HalfALineIsKept) {
    Child child = speaking_twice("half", " whole\n");
    EXPECT_EQ(child.hear(20ms).error().code, Errc::kRetry);
    ::kill(child.pid(), SIGUSR1);
    EXPECT_EQ(child.hear(kTestTimeout).value(), "half whole");
}

TEST(Child, WhatItSaidAlreadyNeedsNoWait) {
    Child echo = started({"echo", "one"});
    const MonoTime end = mono_now() + kTestTimeout;
    auto heard = echo.hear(0ms);
    while (!heard && mono_now() < end) {
        EXPECT_EQ(heard.error().code, Errc::kRetry);
        heard = echo.hear(0ms);
    }
    EXPECT_EQ(heard.value_or("nothing"), "one");
}

TEST(Child, OneThatGoesIsHeardToTheEnd) {
    Child child = shell("echo first; echo last; printf unfinished");
    EXPECT_EQ(child.hear(kTestTimeout).value(), "first");
    EXPECT_EQ(child.hear(kTestTimeout).value(), "last");
    EXPECT_EQ(child.hear(kTestTimeout).error().code, Errc::kNotFound);
    EXPECT_EQ(child.hear(kTestTimeout).error().code, Errc::kNotFound);
}

TEST(Child, KilledItIsGone) {
    Child child = speaking_twice("", "");
    const pid_t pid = child.pid();
    EXPECT_TRUE(is_there(pid));
    child.kill();
    EXPECT_FALSE(is_there(pid));
    EXPECT_EQ(child.pid(), -1);
    EXPECT_EQ(child.hear(kTestTimeout).error().code, Errc::kNotFound);
    child.kill();
}

TEST(Child, GoesWithItsObject) {
    pid_t pid = -1;
    {
        Child child = speaking_twice("", "one\n");
        pid = child.pid();
        Child moved = std::move(child);
        EXPECT_EQ(moved.pid(), pid);
        ::kill(pid, SIGUSR1);
        EXPECT_EQ(moved.hear(kTestTimeout).value(), "one");
    }
    EXPECT_FALSE(is_there(pid));
}

// A child that inherited an ignored SIGPIPE would never end in a pipeline.
TEST(Child, ABrokenPipeEndsChildrenAsEver) {
    const auto before = std::signal(SIGPIPE, SIG_IGN);
    Child child = shell("kill -PIPE $$; echo alive");
    std::signal(SIGPIPE, before);
    EXPECT_EQ(child.hear(kTestTimeout).error().code, Errc::kNotFound);
}

}  // namespace
}  // namespace distkv::os
