#include "cli/inspect/store_files.h"

#include <filesystem>
#include <ostream>

#include "cli/text/table.h"
#include "rocks_engine/rocks_engine.h"
#include "storage/inspect.h"
#include "wire/json.h"

namespace distkv::cli {

using wire::Json;
namespace {

// Looks for any file that only a store has, so it recognizes a damaged store too.
Result<void> check_is_store(const std::string& directory) {
    std::error_code error;
    for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
         entry.increment(error)) {
        const std::string name = entry->path().filename().string();
        if (name == "CURRENT" || name.starts_with("MANIFEST-") || name.ends_with(".sst")) {
            return {};
        }
    }
    return fail(Errc::kInvalid,
                "there is no store in " + directory + "; use a directory with a file CURRENT");
}

Result<storage::Inspection> inspect(const std::string& directory) {
    storage::Inspection inspection;
    TRY(rocks_engine::for_each_entry(
        directory, [&](ByteView key, ByteView value) { inspection.row(key, value); }));
    return inspection;
}

// Lists rows that no version of the program writes, in files whose checksums are right.
std::vector<std::string> wrong_rows(const std::string& directory) {
    const auto inspection = inspect(directory);
    if (!inspection) {
        return {inspection.error().detail};
    }
    std::vector<std::string> wrong = inspection->problems();
    if (inspection->problems_found() > wrong.size()) {
        wrong.push_back("and " + std::to_string(inspection->problems_found() - wrong.size()) +
                        " more");
    }
    return wrong;
}

// A group has two spaces.
std::uint64_t group_of(std::uint64_t space) {
    return (space - model::kSharedSpaceIdMax) & model::kGroupIdMax;
}

// "keyspace 1" or "group 12": whose keys they are.
std::string owner_of(std::uint64_t space) {
    return space <= model::kSharedSpaceIdMax ? "keyspace " + std::to_string(space)
                                             : "group " + std::to_string(group_of(space));
}

void print_census(const storage::Inspection& inspection, const Output& output) {
    Table table({{"of", Align::kLeft},
                 {"keys", Align::kRight},
                 {"values", Align::kRight},
                 {"versions", Align::kRight},
                 {"gone", Align::kRight},
                 {"bytes", Align::kRight}});
    for (const auto& [id, census] : inspection.spaces()) {
        table.row({owner_of(id), std::to_string(census.keys), std::to_string(census.cells),
                   std::to_string(census.versions), std::to_string(census.gone),
                   std::to_string(census.bytes)});
    }
    table.print_after_blank_line(output);
    for (const auto& [group, collected] : inspection.collected()) {
        output.out << "group " << group << " keeps the past from " << to_string(collected) << '\n';
    }
    if (inspection.problems_found() > 0) {
        output.out << inspection.problems_found()
                   << " rows cannot be read; distkv store verify names them\n";
    }
}

Json census_json(const storage::Inspection& inspection) {
    Json::Array spaces;
    for (const auto& [id, census] : inspection.spaces()) {
        const bool shared = id <= model::kSharedSpaceIdMax;
        spaces.push_back(
            Json(Json::Object{{shared ? "keyspace" : "group", shared ? id : group_of(id)},
                              {"keys", census.keys},
                              {"cells", census.cells},
                              {"versions", census.versions},
                              {"gone", census.gone},
                              {"bytes", census.bytes}}));
    }
    return Json(std::move(spaces));
}

}  // namespace

Result<Exit> run_store_verify(const StoreQuestion& question, const Output& output) {
    TRY(check_is_store(question.directory));
    std::vector<std::string> wrong = rocks_engine::verify(question.directory);
    if (wrong.empty()) {
        wrong = wrong_rows(question.directory);
    }
    if (output.json) {
        output.out << Json(Json::Object{{"whole", wrong.empty()},
                                        {"damage", Json::Array(wrong.begin(), wrong.end())}})
                          .line()
                   << '\n';
    } else {
        for (const std::string& each : wrong) {
            output.out << output.paint("damaged: ", Tone::kBad) << printable(each) << '\n';
        }
        output.out << output.paint(
                          wrong.empty()
                              ? "the store is intact"
                              : "the store is damaged; a replica is rebuilt from its peers",
                          wrong.empty() ? Tone::kGood : Tone::kBad)
                   << '\n';
    }
    return wrong.empty() ? Exit::kFine : Exit::kRefused;
}

Result<Exit> run_store_stats(const StoreQuestion& question, const Output& output) {
    TRY(check_is_store(question.directory));
    const auto text = rocks_engine::describe(question.directory);
    if (!text) {
        return complain(output, Exit::kRefused, text.error().detail);
    }
    const auto inspection = inspect(question.directory);
    if (!inspection) {
        return complain(output, Exit::kRefused, inspection.error().detail);
    }
    if (output.json) {
        output.out << Json(Json::Object{{"stats", *text},
                                        {"keyspaces", census_json(*inspection)},
                                        {"unreadable_rows", inspection->problems_found()}})
                          .line()
                   << '\n';
    } else {
        output.out << *text << (text->ends_with('\n') ? "" : "\n");
        print_census(*inspection, output);
    }
    return Exit::kFine;
}

}  // namespace distkv::cli
