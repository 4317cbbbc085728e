// Random commands from a file in testdata/redis, and how two servers' replies are compared.
//
//     <name> = one | two words | <other>    spellings; further lines with that name add to them
//     HSET <key> <name> <1..9>              a command; <1..9> is a number in that range
//     SADD <key> <30 times m<0..99>>        so many words, each drawn anew
//     alone sorted: KEYS *                  a command with marks
//
// Marks:
//     alone    it is never sent inside MULTI
//     queued   it is only sent inside MULTI
//     unmixed  it is not sent when families are mixed
//     exact    no word is ever added or taken away
//     sorted   the items of the reply, or of a scan's page, come in any order
//     pairs    the same for pairs of items
//     near     large integers tell of time, and may differ by 2,000
//     stream   as near, also for the idle times of XPENDING and XINFO; radix trees are ignored
//     reals    texts that are numbers are compared as numbers, to twelve digits
//     shape    only the kind of the reply and the number of its items are compared
#pragma once

#include "base/rng.h"
#include "wire/resp/resp_reply.h"

namespace distkv::resp {

struct Line {
    std::string text;
    std::set<std::string> marks;
};

class Grammar {
public:
    // Returns the names of all files but common.txt and large.txt, without the extension.
    static std::vector<std::string> families();

    void add(const std::string& family);
    // Returns a random command. Now and then it has a word too many or too few.
    [[nodiscard]] Line any_line(base::Rng& rng) const;

private:
    struct Family {
        void read(const std::string& name);
        [[nodiscard]] std::string spelled_out(const std::string& text, base::Rng& rng) const;

        std::map<std::string, std::vector<std::string>> spellings;
        std::vector<Line> lines;
    };
    std::vector<Family> families_;
};

bool are_alike(wire::RespValue one, wire::RespValue other, const std::set<std::string>& marks);

}  // namespace distkv::resp
