// Tests which address of a node wins when several sources name one.
#include "control/probes/address_book.h"

#include <gtest/gtest.h>

#include "sim/one_node.h"

namespace distkv::control {
namespace {

directory::MemberInfo at(const std::string& peer) {
    return {.endpoints = {.peer = peer, .resp = {}, .http = {}}, .software = "1"};
}

void found(DirectoryCopy& copy) {
    copy.apply(1, directory::Bootstrap{.cluster = {7},
                                       .name = "small",
                                       .created = {1},
                                       .region = "here",
                                       .incarnation = {.bytes = {1}},
                                       .info = at("one:1")});
    copy.apply(
        2, directory::Join{
               .incarnation = {.bytes = {2}}, .region = "here", .info = at("two:1"), .said = {10}});
}

std::string endpoint_of(const AddressBook& book, std::uint64_t node) {
    for (const Seat& seat : book.seats()) {
        if (seat.node.value == node) {
            return seat.endpoint;
        }
    }
    return "";
}

void with_a_book(const std::function<void(DirectoryCopy&, AddressBook&)>& look) {
    EXPECT_TRUE(sim::run_on_one_node([&look](World& world) -> Task<void> {
        DirectoryCopy copy(world);
        AddressBook book(world, copy);
        look(copy, book);
        co_return;
    }));
}

TEST(AddressBook, WhatANodeSaidLastIsRight) {
    with_a_book([](DirectoryCopy& copy, AddressBook& book) {
        found(copy);
        book.learn_from_copy();
        EXPECT_EQ(endpoint_of(book, 2), "two:1");
        const std::uint64_t before = book.revision();
        book.learn({{{2}, {}, "late:1", {9}}, {{2}, {}, "", {99}}});
        EXPECT_EQ(endpoint_of(book, 2), "two:1");
        EXPECT_EQ(book.revision(), before) << "no news";
        book.learn({{{2}, {}, "moved:1", {11}}});
        book.learn_from_copy();
        EXPECT_EQ(endpoint_of(book, 2), "moved:1");
        EXPECT_NE(book.revision(), before);
        copy.apply(
            3,
            directory::UpdateMember{
                .node = {2}, .incarnation = {.bytes = {2}}, .info = at("again:1"), .said = {12}});
        book.learn_from_copy();
        EXPECT_EQ(endpoint_of(book, 2), "again:1");
    });
}

TEST(AddressBook, WhatWasNotedAndWhatTheCopyBeginsWithAreTriedByTurns) {
    with_a_book([](DirectoryCopy& copy, AddressBook& book) {
        book.learn({{{2}, {}, "noted:1", {}}});
        found(copy);
        book.learn_from_copy();
        EXPECT_EQ(endpoint_of(book, 2), "noted:1");
        for (const char* next : {"two:1", "noted:1", "two:1"}) {
            for (int looks = 0; endpoint_of(book, 2) != next && looks < 10; ++looks) {
                book.learn_from_copy();
            }
            EXPECT_EQ(endpoint_of(book, 2), next);
        }
        book.learn({{{2}, {}, "moved:1", {11}}});
        for (int looks = 0; looks < 20; ++looks) {
            book.learn_from_copy();
            EXPECT_EQ(endpoint_of(book, 2), "moved:1");
        }
    });
}

TEST(AddressBook, WhoWasRemovedIsForgotten) {
    with_a_book([](DirectoryCopy& copy, AddressBook& book) {
        found(copy);
        book.learn_from_copy();
        copy.apply(3, directory::Remove{.node = {2}, .forced = true});
        book.learn_from_copy();
        book.learn({{{2}, {}, "two:1", {99}}});
        EXPECT_EQ(endpoint_of(book, 2), "");
        EXPECT_EQ(book.others(), std::vector<NodeId>{});
    });
}

}  // namespace
}  // namespace distkv::control
