#include "cli/shell/reply_text.h"

#include "cli/text/format.h"
#include "wire/base64.h"

namespace distkv::cli {

using wire::Json;
using wire::RespValue;

namespace {

using ReplyKind = RespValue::Kind;

bool has_items(const RespValue& reply) {
    return reply.kind == ReplyKind::kArray || reply.kind == ReplyKind::kMap ||
           reply.kind == ReplyKind::kSet || reply.kind == ReplyKind::kPush;
}

std::string scalar_text(const RespValue& reply) {
    constexpr std::size_t kFormatBytes = 4;  // "txt:"
    return reply.kind == ReplyKind::kInteger || reply.kind == ReplyKind::kBoolean
               ? std::to_string(reply.integer)
           : reply.kind == ReplyKind::kReal ? fmt::format("{}", reply.real)
           : reply.kind == ReplyKind::kVerbatim
               ? reply.text.substr(std::min(kFormatBytes, reply.text.size()))
               : reply.text;
}

// U+202A to U+202E and U+2066 to U+2069 make a terminal show text in another order.
bool reorders(std::string_view text) {
    for (std::size_t at = 0; (at = text.find('\xe2', at)) != std::string_view::npos; ++at) {
        const std::string_view rest = text.substr(at + 1, 2);
        if ((rest >= "\x80\xaa" && rest <= "\x80\xae") ||
            (rest >= "\x81\xa6" && rest <= "\x81\xa9")) {
            return true;
        }
    }
    return false;
}

std::string quoted_value(std::string_view bytes) {
    const bool is_plain = wire::is_text(bytes) && printable(bytes) == bytes && !reorders(bytes);
    std::string text = "\"";
    for (const char each : bytes) {
        if (const std::size_t at = std::string_view("\"\\\n\r\t").find(each);
            at != std::string_view::npos) {
            text += {'\\', "\"\\nrt"[at]};
        } else if (is_plain || (each >= ' ' && each <= '~')) {
            text += each;
        } else {
            text += fmt::format("\\x{:02x}", static_cast<unsigned char>(each));
        }
    }
    return text + '"';
}

std::string printable_lines(std::string_view text) {
    std::string lines;
    for (const auto part : std::views::split(text, '\n')) {
        const std::string_view line(part.begin(), part.end());
        lines += printable(line.substr(0, line.size() - (line.ends_with('\r') ? 1 : 0))) + "\n";
    }
    return lines.substr(0, lines.find_last_not_of('\n') + 1);
}

std::string scalar_for_people(const RespValue& reply) {
    switch (reply.kind) {
        case ReplyKind::kNull:
            return "(nil)";
        case ReplyKind::kBulk:
            return quoted_value(reply.text);
        case ReplyKind::kError:
            return "(error) " + printable(reply.text);
        case ReplyKind::kInteger:
            return "(integer) " + scalar_text(reply);
        case ReplyKind::kReal:
            return "(double) " + scalar_text(reply);
        case ReplyKind::kBoolean:
            return reply.integer != 0 ? "(true)" : "(false)";
        default:
            return printable_lines(scalar_text(reply));
    }
}

// Continues a line that is `indent` columns long. Does not end the last one.
void append_for_people(std::string& text, const RespValue& reply, std::size_t indent) {
    if (reply.items.empty()) {
        text += has_items(reply) ? "(empty)" : scalar_for_people(reply);
        return;
    }
    const std::size_t step = reply.kind == ReplyKind::kMap ? 2 : 1;
    const std::size_t digits = std::to_string(reply.items.size() / step).size();
    for (std::size_t i = 0; i < reply.items.size(); i += step) {
        text += i == 0 ? "" : "\n" + std::string(indent, ' ');
        text += fmt::format("{:>{}}{} ", (i / step) + 1, digits, step == 2 ? '#' : ')');
        const std::size_t deeper = indent + digits + 2;
        append_for_people(text, reply.items[i], deeper);
        if (step == 2) {
            const RespValue& value = reply.items[i + 1];
            text += value.items.empty() ? " => " : " =>\n" + std::string(deeper, ' ');
            append_for_people(text, value, deeper);
        }
    }
}

}  // namespace

std::string reply_for_people(const RespValue& reply) {
    std::string text;
    append_for_people(text, reply, 0);
    return text + "\n";
}

std::string reply_as_bytes(const RespValue& reply) {
    std::string text = has_items(reply) ? "" : scalar_text(reply) + "\n";
    for (const RespValue& item : reply.items) {
        text += reply_as_bytes(item);
    }
    return text;
}

Json reply_as_json(const RespValue& reply) {
    if (has_items(reply)) {
        Json::Array items;
        for (const RespValue& item : reply.items) {
            items.push_back(reply_as_json(item));
        }
        Json::Object members;
        for (std::size_t i = 0; reply.kind == ReplyKind::kMap && i < items.size(); i += 2) {
            if (items[i].text() != nullptr) {
                members.emplace_back(*items[i].text(), items[i + 1]);
            }
        }
        // A map with a key that is no text stays a list of keys and values.
        const bool is_object = reply.kind == ReplyKind::kMap && 2 * members.size() == items.size();
        return is_object ? Json(std::move(members)) : Json(std::move(items));
    }
    const std::string text = scalar_text(reply);
    switch (reply.kind) {
        case ReplyKind::kNull:
            return {};
        case ReplyKind::kError:
            return Json::Object{{"error", text}};
        case ReplyKind::kInteger:
            return reply.integer;
        case ReplyKind::kBoolean:
            return reply.integer != 0;
        case ReplyKind::kReal:
            return std::isfinite(reply.real) ? Json(reply.real) : Json(text);
        default:
            return wire::is_text(text) ? Json(text)
                                       : Json(Json::Object{{"base64", wire::to_base64(text)}});
    }
}

}  // namespace distkv::cli
