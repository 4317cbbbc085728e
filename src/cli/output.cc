#include "cli/output.h"

#include <istream>

#include "cli/text/format.h"

namespace distkv::cli {

std::string Output::paint(std::string_view text, Tone tone) const {
    constexpr std::string_view kEscapes[] = {"",         "\x1b[1m",  "\x1b[2m",
                                             "\x1b[32m", "\x1b[33m", "\x1b[31m"};  // By tone.
    if (!out_colours || tone == Tone::kPlain || text.empty()) {
        return std::string(text);
    }
    return std::string(kEscapes[std::to_underlying(tone)]).append(text).append("\x1b[0m");
}

void Output::print_json(const wire::Json& answer) const {
    out << answer.line() << '\n';
}

bool person_agrees(const Output& output) {
    std::string answer;
    if (output.in_terminal && output.err_terminal) {
        output.err << "Continue? [y/N] " << std::flush;
        std::getline(*output.in, answer);
    }
    return answer == "y" || answer == "Y" || answer == "yes";
}

Exit complain(const Output& output, Exit code, std::string_view what) {
    if (output.json) {
        output.print_json(wire::Json::Object{{"error", what}});
        return code;
    }
    output.err << "distkv: " << printable(what) << '\n';
    return code;
}

}  // namespace distkv::cli
