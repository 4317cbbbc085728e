#include "cli/text/format.h"

#include <cstdlib>

#include "time/text.h"

namespace distkv::cli {

std::string grouped(std::uint64_t number) {
    std::string text = std::to_string(number);
    for (std::size_t at = text.size(); at > 3;) {
        at -= 3;
        text.insert(at, ",");
    }
    return text;
}

std::string fixed_decimals(double number, int decimals) {
    return fmt::format("{:.{}f}", number, decimals);
}

std::string kilometres(double metres) {
    return grouped(static_cast<std::uint64_t>(metres / 1000)) + " km";
}

std::string size_text(std::uint64_t bytes) {
    constexpr std::array kUnits{"B", "KiB", "MiB", "GiB", "TiB", "PiB", "EiB"};
    double size = static_cast<double>(bytes);
    std::size_t unit = 0;
    while (size >= 1000 && unit + 1 < kUnits.size()) {
        size /= 1024;
        ++unit;
    }
    return fixed_decimals(size, unit == 0 || size >= 100 ? 0 : 1) + " " + kUnits[unit];
}

std::string counted(std::uint64_t number, const char* noun) {
    return grouped(number) + " " + noun + (number == 1 ? "" : "s");
}

std::string short_text(Duration duration) {
    // Keeps one decimal of the unit that to_text() will choose.
    std::int64_t step = 1;
    for (const Duration unit : {Duration(1us), Duration(1ms), Duration(1s)}) {
        if (std::llabs(duration.count()) >= unit.count()) {
            step = unit.count() / 10;
        }
    }
    const std::int64_t half = duration.count() < 0 ? -step / 2 : step / 2;
    const Duration rounded((duration.count() + half) / step * step);
    if (std::llabs(rounded.count()) < Duration(1min).count()) {
        return time::to_text(rounded);
    }
    const std::int64_t minutes = rounded / 1min;
    const std::int64_t seconds = std::llabs((rounded % 1min) / 1s);
    return fmt::format("{}m{:02}s", minutes, seconds);
}

namespace {

constexpr std::string_view kGap = "  ";
constexpr char32_t kNotText = 0xfffd;

// Takes one code point off the front; a broken byte counts as one.
char32_t next_code_point(std::string_view& text) {
    const auto first = static_cast<unsigned char>(text[0]);
    const std::size_t size = first < 0x80           ? 1
                             : (first >> 5) == 0x06 ? 2
                             : (first >> 4) == 0x0e ? 3
                             : (first >> 3) == 0x1e ? 4
                                                    : 0;
    if (size == 0 || size > text.size()) {
        text.remove_prefix(1);
        return kNotText;
    }
    char32_t code = size == 1 ? first : first & (0x7fU >> size);
    for (std::size_t i = 1; i < size; ++i) {
        const auto next = static_cast<unsigned char>(text[i]);
        if ((next & 0xc0U) != 0x80U) {
            text.remove_prefix(1);
            return kNotText;
        }
        code = (code << 6) | (next & 0x3fU);
    }
    text.remove_prefix(size);
    return code;
}

bool is_control(char32_t code) {
    return code < 0x20 || (code >= 0x7f && code < 0xa0);
}

// Checks only whole Unicode blocks: enough for names of places, without a table of all letters.
std::size_t width_of(char32_t code) {
    const bool combines = (code >= 0x300 && code < 0x370) || (code >= 0x200b && code < 0x2010) ||
                          (code >= 0xfe00 && code < 0xfe10);
    const bool wide = (code >= 0x1100 && code < 0x1160) || (code >= 0x2e80 && code < 0xa4d0) ||
                      (code >= 0xac00 && code < 0xd7a4) || (code >= 0xf900 && code < 0xfb00) ||
                      (code >= 0xff00 && code < 0xff61) || (code >= 0x1f300 && code < 0x1fb00) ||
                      (code >= 0x20000 && code < 0x40000);
    return combines || is_control(code) ? 0 : wide ? 2 : 1;
}

std::string padded(std::string_view plain, std::string_view shown, std::size_t width, Align align) {
    const std::string pad(width - display_width(plain), ' ');
    return align == Align::kRight ? pad + std::string(shown) : std::string(shown) + pad;
}

void print_line(std::ostream& out, std::string line) {
    line.erase(line.find_last_not_of(' ') + 1);
    out << line << '\n';
}

}  // namespace

std::size_t display_width(std::string_view utf8) {
    std::size_t width = 0;
    while (!utf8.empty()) {
        width += width_of(next_code_point(utf8));
    }
    return width;
}

std::string printable(std::string_view text) {
    std::string clean;
    while (!text.empty()) {
        const std::string_view before = text;
        const char32_t code = next_code_point(text);
        if (is_control(code) || code == kNotText) {
            clean += '?';
        } else {
            clean += before.substr(0, before.size() - text.size());
        }
    }
    return clean;
}

void Table::row(std::vector<Cell> cells) {
    CHECK(cells.size() == columns_.size());
    rows_.push_back(std::move(cells));
}

void Table::print(const Output& output) const {
    std::vector<std::size_t> widths;
    std::size_t total = 0;
    for (std::size_t i = 0; i < columns_.size(); ++i) {
        std::size_t width = display_width(columns_[i].title);
        for (const std::vector<Cell>& cells : rows_) {
            width = std::max(width, display_width(cells[i].text));
        }
        widths.push_back(width);
        total += width + (i == 0 ? 0 : kGap.size());
    }
    const auto line_of = [&](const std::vector<Cell>& cells) {
        std::string line;
        for (std::size_t i = 0; i < cells.size(); ++i) {
            const std::string shown = output.paint(cells[i].text, cells[i].tone);
            line += i == 0 ? "" : kGap;
            line += padded(cells[i].text, shown, widths[i], columns_[i].align);
        }
        return line;
    };
    std::vector<Cell> titles;
    for (const Column& column : columns_) {
        titles.emplace_back(column.title, Tone::kBold);
    }
    print_line(output.out, line_of(titles));
    output.out << output.paint(std::string(total, '-'), Tone::kFaint) << '\n';
    for (const std::vector<Cell>& cells : rows_) {
        print_line(output.out, line_of(cells));
    }
}

void Table::print_or(std::string_view sentence, const Output& output) const {
    if (empty()) {
        output.out << sentence;
    } else {
        print(output);
    }
}

void Table::print_after_blank_line(const Output& output) const {
    output.out << (empty() ? "" : "\n");
    print_or("", output);
}

}  // namespace distkv::cli
