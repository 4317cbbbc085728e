// Numbers and tables, as the verbs print them for people.
#pragma once

#include "cli/output.h"
#include "time/instant.h"

namespace distkv::cli {

// Numbers as people read them: "1,234,567", "5,452 km", "12.3".

std::string grouped(std::uint64_t number);
std::string fixed_decimals(double number, int decimals);
std::string kilometres(double metres);  // Rounded down.

// "512 B", "1.5 GiB"
std::string size_text(std::uint64_t bytes);

// "1 seed", "2 seeds"
std::string counted(std::uint64_t number, const char* noun);

// Keeps only the leading digits: "71.3ms", "1.2s", "20m14s". exact_text() is for machines.
std::string short_text(Duration duration);

// Returns the width on a terminal: 0 for a combining character, 2 for a wide East Asian one.
std::size_t display_width(std::string_view utf8);

// Returns the text without control bytes, which an untrusted name must not carry into a terminal.
std::string printable(std::string_view text);

using base::joined;

enum class Align : std::uint8_t { kLeft, kRight };

struct Column {
    std::string title;
    Align align = Align::kLeft;

    Column(std::string words, Align how = Align::kLeft)  // NOLINT(google-explicit-constructor)
        : title(std::move(words)), align(how) {}
    Column(const char* words) : title(words) {}  // NOLINT(google-explicit-constructor)
};

// Returns a column whose cells are aligned to the right, as numbers are.
inline Column right(std::string title) {
    return {std::move(title), Align::kRight};
}

struct Cell {
    std::string text;
    Tone tone = Tone::kPlain;

    Cell(std::string words, Tone how = Tone::kPlain)  // NOLINT(google-explicit-constructor)
        : text(std::move(words)), tone(how) {}
    Cell(const char* words) : text(words) {}  // NOLINT(google-explicit-constructor)
};

// A plain table of text. Each column is as wide as its widest cell, counted in columns of the
// screen and not in bytes. There are two blanks between columns, and a rule under the titles.
class Table {
public:
    explicit Table(std::vector<Column> columns) : columns_(std::move(columns)) {}

    // As many cells as there are columns.
    void row(std::vector<Cell> cells);
    [[nodiscard]] bool empty() const { return rows_.empty(); }

    void print(const Output& output) const;
    // Without rows, the first prints the sentence instead, and the second prints nothing.
    void print_or(std::string_view sentence, const Output& output) const;
    void print_after_blank_line(const Output& output) const;

private:
    std::vector<Column> columns_;
    std::vector<std::vector<Cell>> rows_;
};

}  // namespace distkv::cli
