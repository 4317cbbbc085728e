#include "cli/text/number_text.h"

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
    return fmt::format("{}m{}{}s", minutes, seconds < 10 ? "0" : "", seconds);
}

}  // namespace distkv::cli
