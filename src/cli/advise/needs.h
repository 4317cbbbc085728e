// Derives a level and a mode from four properties of the data. A kind of data is only a preset of
// these properties.
#pragma once

#include "base/prelude.h"

namespace distkv::cli::advise {

// Each member is one of the values of its Property, or empty if it is not stated.
struct Needs {
    std::string_view freshness;
    std::string_view conflicts;
    std::string_view loss;
    std::string_view cut_off;
};

struct Property {
    const char* option;
    std::string_view Needs::* member;
    std::span<const std::string_view> values;
    const char* question;
};
std::span<const Property> properties();

struct DataKind {
    std::string_view name;
    Needs needs;
};
std::span<const DataKind> data_kinds();

// Fills what is not stated from the kind of that name, if there is one.
Result<Needs> needs_of(const std::string& name, Needs stated);

struct Choice {
    std::string level;
    std::string mode;
    std::string acknowledge;
    std::vector<std::string> reasons;
    std::vector<std::string> open;  // If there is one, the rest is empty: it needs analysis.
};
Choice classify(const Needs& needs, std::size_t regions);

}  // namespace distkv::cli::advise
