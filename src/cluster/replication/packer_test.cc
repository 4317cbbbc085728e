#include "replication/packer.h"

#include <gtest/gtest.h>

namespace distkv::replication {
namespace {

TEST(Packer, WhatRepeatsBecomesSmallerAndItselfAgain) {
    Packer packer;
    Bytes text;
    for (int i = 0; i < 1000; ++i) {
        text += "user:" + std::to_string(i) + " has a basket with 3 things; ";
    }
    const Bytes packed = packer.pack(text);
    EXPECT_LT(packed.size(), text.size() / 5);
    EXPECT_EQ(packer.unpack(packed).value(), text);
    for (const Bytes& small : {Bytes(), Bytes("short"), Bytes(255, 'a')}) {
        EXPECT_EQ(packer.pack(small).size(), small.size() + 1);
        EXPECT_EQ(packer.unpack(packer.pack(small)).value(), small);
    }
}

TEST(Packer, NothingElseIsUnpacked) {
    Packer packer;
    const Bytes packed = packer.pack(Bytes(1000, 'a'));
    EXPECT_FALSE(packer.unpack("").has_value());
    EXPECT_FALSE(packer.unpack("\x02 and more").has_value());
    EXPECT_FALSE(packer.unpack("\x01 and more").has_value());
    EXPECT_FALSE(packer.unpack(packed.substr(0, packed.size() - 1)).has_value());
    const Bytes bomb = packer.pack(Bytes(base::limits::kFrameBytesMax + 1, 'a'));
    EXPECT_LT(bomb.size(), 10'000U);
    EXPECT_FALSE(packer.unpack(bomb).has_value());
}

}  // namespace
}  // namespace distkv::replication
