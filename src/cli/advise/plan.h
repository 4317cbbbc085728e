// Turns a description of some data and its users into a plan for a keyspace.
//
// classify() derives a level and a mode from four properties of the data. A kind of data, such as
// "balances", is only a preset of these. survey() and with_keyspace() then place the keyspace among
// its users, and the functions at the end say how far their requests travel.
#pragma once

#include "admin/api/keyspaces.h"
#include "geo/geography.h"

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
    // Questions that the user must settle first. If there is one, the other members are empty.
    std::vector<std::string> open;
};
Choice classify(const Needs& needs, std::size_t regions);

struct Users {
    std::string place;
    double share = 0;    // Of all requests; the shares add up to 1.
    std::string region;  // The nearest one of the keyspace. They connect to it.
    double region_ms = 0;
};

struct Plan {
    admin::KeyspaceInfo keyspace;  // As the cluster describes it, or would describe it.
    admin::RegionList planet;      // Its regions. Each has a place, and each pair a round trip.
    std::vector<Users> users;
    std::size_t cluster_regions = 0;  // A failover needs a majority of these.
    std::string command;              // Creates the keyspace; empty if it exists.
};

struct Places {
    std::string users;    // "london=3,tokyo"; empty: the same share in each region.
    std::string regions;  // "us-east,eu-west"; empty: those of the cluster, or else of the users.
    double route_factor = 1;
};

// Returns a plan without a keyspace. `cluster` may be empty; its round trips win over distances.
Result<Plan> survey(const Places& places, const admin::RegionList& cluster);

struct Wishes {
    std::string name;
    std::string history;
    std::uint64_t nodes = 1;  // In each region.
};

// Adds the keyspace, with the home that makes the mean write fastest.
Plan with_keyspace(Plan plan, const Choice& choice, const Wishes& wishes);

geo::Coordinates place_of(const Plan& plan, const std::string& region);
double expected_round_trip_ms(geo::Coordinates one, geo::Coordinates other, double route_factor);

bool reads_at_home(const admin::KeyspaceInfo& keyspace);

struct Way {
    double ms = 0;
    std::string formula;  // "12 to eu-west + 80 to us-east + 80 to commit"
};
Way read_way(const Plan& plan, const Users& users);
Way write_way(const Plan& plan, const Users& users);
double mean_ms(const Plan& plan, Way (*way)(const Plan&, const Users&));

}  // namespace distkv::cli::advise
