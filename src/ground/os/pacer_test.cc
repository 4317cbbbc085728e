#include <gtest/gtest.h>

#include "os/reactor.h"

namespace distkv::os {
namespace {

TEST(Pacer, RestsOnlyWhileTheReactorHasOtherWork) {
    const MonoTime start{};
    Pacer pacer;
    pacer.note_spare(start + 60ms, start + 100ms);
    EXPECT_EQ(pacer.rest_after(1ms), 9ms);
    EXPECT_EQ(pacer.rest_after(1h), 100ms);

    pacer.note_spare(start + 105ms, start + 200ms);
    EXPECT_EQ(pacer.rest_after(5ms), 9ms);

    pacer.note_spare(start + 200ms, start + 300ms);
    EXPECT_EQ(pacer.rest_after(1ms), 0ms);
}

}  // namespace
}  // namespace distkv::os
