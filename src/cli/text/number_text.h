// Numbers as people read them: "1,234,567", "5,452 km", "12.3".
#pragma once

#include "time/instant.h"

namespace distkv::cli {

std::string grouped(std::uint64_t number);
std::string fixed_decimals(double number, int decimals);
std::string kilometres(double metres);  // Rounded down.

// "512 B", "1.5 GiB"
std::string size_text(std::uint64_t bytes);

// "1 seed", "2 seeds"
std::string counted(std::uint64_t number, const char* noun);

// Keeps only the leading digits: "71.3ms", "1.2s", "20m14s". exact_text() is for machines.
std::string short_text(Duration duration);

}  // namespace distkv::cli
