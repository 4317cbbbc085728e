#include "wire/http/problem.h"

#include <string>
#include <utility>

#include "wire/http.h"
#include "wire/json_string.h"

namespace distkv::wire {

ProblemBody::ProblemBody(const Problem& problem) {
    text("type", problem.type);
    text("title", problem.title.empty() ? reason_of(problem.status) : problem.title);
    number("status", problem.status);
    if (!problem.detail.empty()) {
        text("detail", problem.detail);
    }
    if (!problem.instance.empty()) {
        text("instance", problem.instance);
    }
}

void ProblemBody::begin_member(base::ByteView name) {
    out_ += out_.empty() ? '{' : ',';
    append_json_string(out_, name);
    out_ += ':';
}

void ProblemBody::text(base::ByteView member, base::ByteView value) {
    begin_member(member);
    append_json_string(out_, value);
}

void ProblemBody::number(base::ByteView member, std::int64_t value) {
    begin_member(member);
    out_ += std::to_string(value);
}

void ProblemBody::boolean(base::ByteView member, bool value) {
    begin_member(member);
    out_ += value ? "true" : "false";
}

base::Bytes ProblemBody::take() && {
    out_ += '}';
    return std::move(out_);
}

}  // namespace distkv::wire
