// Reads lines from a person at a terminal, with history, completion and hints. Only editor.cc sees
// libedit.
#pragma once

#include "base/prelude.h"

namespace distkv::cli {

// Only the editor's thread may get the terminal's signals. Call the first before any thread starts,
// and the second on that thread.
void hold_terminal_signals();
void allow_terminal_signals();

// Whether Control-C has been pressed since the last call. Before there is a LineEditor, Control-C
// ends the program.
bool take_interrupt();

class LineEditor {
public:
    // Keeps the history in that file, unless the path is empty.
    explicit LineEditor(std::string history_file);
    ~LineEditor();
    LineEditor(const LineEditor&) = delete;
    LineEditor& operator=(const LineEditor&) = delete;

    // Blocks. Returns an empty line after Control-C, and nullopt at the end of the input.
    std::optional<std::string> read(std::string prompt);

private:
    struct State;
    std::unique_ptr<State> state_;
};

}  // namespace distkv::cli
