// How the answers of operations become replies.

#include "commands/plan.h"

#include "commands/blocking.h"
#include "crdt/field.h"

namespace distkv::commands {

using model::KeyInfo;
using model::MaybeBytes;
using model::OpReply;
using wire::RespWriter;

bool Plan::writes() const {
    return std::ranges::any_of(ops, [](const model::Op& op) { return model::writes(op.action); });
}

ByteView type_name(std::uint8_t type) {
    using crdt::Type;
    if (type >= crdt::kTypes) {
        return "unknown";
    }
    switch (const auto known = static_cast<Type>(type)) {
        case Type::kNone:
            return "none";
        case Type::kString:
        case Type::kSiblings:
        case Type::kHyperLogLog:
            return "string";
        case Type::kAddWinsSet:
            return "set";
        case Type::kSortedSet:
            return "zset";
        case Type::kList:
            return "list";
        case Type::kMap:
            return "hash";
        default:
            return crdt::name_of(known);
    }
}

namespace say {
namespace {

// Writes the first error among the answers, if there is one.
bool said_error(const Answers& answers, RespWriter& out) {
    for (const OpReply& reply : answers.of) {
        if (const auto* error = std::get_if<Error>(&reply.answer)) {
            out.error(error->detail);
            return true;
        }
    }
    return false;
}

// Returns the answer as a T. Each kind of action always has the same kind of answer.
template <class T>
const T& as(const OpReply& reply) {
    const T* answer = std::get_if<T>(&reply.answer);
    CHECK(answer != nullptr);
    return *answer;
}

void bulk_or_null(const MaybeBytes& bytes, RespWriter& out) {
    if (bytes) {
        out.bulk(*bytes);
    } else {
        out.null();
    }
}

// Replies with `of` applied to the expiry time in milliseconds.
template <class Of>
void about_end(const Answers& answers, RespWriter& out, Of of) {
    if (said_error(answers, out)) {
        return;
    }
    const auto& info = as<KeyInfo>(answers.of.front());
    if (info.type == 0) {
        out.integer(-2);
    } else if (!info.expires_ms) {
        out.integer(-1);
    } else {
        out.integer(of(*info.expires_ms));
    }
}

std::int64_t rounded_seconds(std::int64_t ms) {
    return (ms / 1000) + (ms % 1000 >= 500 ? 1 : 0);
}

}  // namespace

void value(const Answers& answers, RespWriter& out) {
    if (!said_error(answers, out)) {
        bulk_or_null(as<MaybeBytes>(answers.of.front()), out);
    }
}

void value_and_number(const Answers& answers, RespWriter& out) {
    if (!said_error(answers, out)) {
        out.array(2);
        bulk_or_null(as<MaybeBytes>(answers.of[0]), out);
        out.integer(as<std::int64_t>(answers.of[1]));
    }
}

void encoded(const Answers& answers, RespWriter& out) {
    if (!said_error(answers, out)) {
        const auto& answer = as<MaybeBytes>(answers.of.front());
        ByteView reply = answer ? ByteView(*answer) : "";
        if (answers.of.front().did_nothing) {
            reply = decode_blocked(reply).value_or(Blocked()).reply;
        }
        reply.empty() ? out.null() : out.encoded(reply);
    }
}

void number(const Answers& answers, RespWriter& out) {
    if (!said_error(answers, out)) {
        out.integer(as<std::int64_t>(answers.of.front()));
    }
}

void ok(const Answers& answers, RespWriter& out) {
    if (!said_error(answers, out)) {
        out.simple("OK");
    }
}

void ok_if_done(const Answers& answers, RespWriter& out) {
    if (said_error(answers, out)) {
        return;
    }
    if (answers.of.front().did_nothing) {
        out.null();
    } else {
        out.simple("OK");
    }
}

void one_if_done(const Answers& answers, RespWriter& out) {
    if (!said_error(answers, out)) {
        out.integer(answers.of.front().did_nothing ? 0 : 1);
    }
}

void sum(const Answers& answers, RespWriter& out) {
    if (said_error(answers, out)) {
        return;
    }
    std::int64_t sum = 0;
    for (const OpReply& reply : answers.of) {
        sum += as<std::int64_t>(reply);
    }
    out.integer(sum);
}

void existing(const Answers& answers, RespWriter& out) {
    if (!said_error(answers, out)) {
        out.integer(std::ranges::count_if(
            answers.of, [](const OpReply& reply) { return as<KeyInfo>(reply).type != 0; }));
    }
}

void values(const Answers& answers, RespWriter& out) {
    for (const OpReply& reply : answers.of) {
        const auto* const error = std::get_if<Error>(&reply.answer);
        if (error != nullptr && error->detail.starts_with("SIBLINGS ")) {
            return out.error(error->detail);  // A null would say that the string is missing.
        }
    }
    out.array(answers.of.size());
    for (const OpReply& reply : answers.of) {
        if (std::holds_alternative<Error>(reply.answer)) {
            out.null();  // As in Redis, MGET treats a key of another type as missing.
        } else {
            bulk_or_null(as<MaybeBytes>(reply), out);
        }
    }
}

void type(const Answers& answers, RespWriter& out) {
    if (!said_error(answers, out)) {
        out.simple(type_name(as<KeyInfo>(answers.of.front()).type));
    }
}

void seconds_left(const Answers& answers, RespWriter& out) {
    if (!said_error(answers, out)) {
        const auto ms = as<std::int64_t>(answers.of.front());
        out.integer(ms < 0 ? ms : rounded_seconds(ms));
    }
}

void second_of_end(const Answers& answers, RespWriter& out) {
    about_end(answers, out, rounded_seconds);
}

void milli_of_end(const Answers& answers, RespWriter& out) {
    about_end(answers, out, std::identity());
}

}  // namespace say
}  // namespace distkv::commands
