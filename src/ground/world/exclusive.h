// Checks that only one task at a time uses something. A second one stops the process.
#pragma once

#include "base/prelude.h"

namespace distkv::world {

class Exclusive {
public:
    class Use {
    public:
        explicit Use(Exclusive& what) : what_(what) {
            CHECK(!what.in_use_, "two tasks at once where there can be one");
            what.in_use_ = true;
        }
        ~Use() { what_.in_use_ = false; }
        Use(const Use&) = delete;
        Use& operator=(const Use&) = delete;

    private:
        Exclusive& what_;
    };

    [[nodiscard]] bool in_use() const { return in_use_; }

private:
    bool in_use_ = false;
};

}  // namespace distkv::world
