#include "cli/shell/editor.h"

#include <histedit.h>

#include <clocale>
#include <csignal>
#include <cstdio>

#include "cli/shell/commands.h"
#include "cli/text/format.h"

namespace distkv::cli {
namespace {

constexpr int kHistoryLinesMax = 1000;
constexpr std::size_t kHintColumnsMin = 12;
constexpr int kControlC = 3;
constexpr std::size_t kHintGap = 6;
// A key function cannot both redraw the line and end it. So Enter redraws it without the hint, and
// then types this key, which ends it.
constexpr const char* kEndOfLineKey = "\036";

sigset_t set_of(std::initializer_list<int> signals) {
    sigset_t set;
    ::sigemptyset(&set);
    for (const int each : signals) {
        ::sigaddset(&set, each);
    }
    return set;
}

// libedit restores the terminal on these, or redraws the line.
void mask_editor_signals(int how) {
    const sigset_t set = set_of({SIGINT, SIGTSTP, SIGCONT, SIGWINCH, SIGQUIT, SIGHUP, SIGTERM});
    ::sigprocmask(how, &set, nullptr);
}

using HistoryPointer = std::unique_ptr<History, decltype(&::history_end)>;

HistoryPointer load_history(const std::string& file) {
    HistoryPointer lines(::history_init(), ::history_end);
    HistEvent event;
    ::history(lines.get(), &event, H_SETSIZE, kHistoryLinesMax);
    ::history(lines.get(), &event, H_SETUNIQUE, 1);
    ::history(lines.get(), &event, H_LOAD, file.c_str());
    return lines;
}

}  // namespace

struct LineEditor::State {
    static State& of(EditLine* editor) {
        void* state = nullptr;
        ::el_get(editor, EL_CLIENTDATA, &state);
        return *static_cast<State*>(state);
    }
    static std::string before_cursor(EditLine* editor) {
        const LineInfo* const line = ::el_line(editor);
        return {line->buffer, line->cursor};
    }
    static std::size_t columns(EditLine* editor) {
        int count = 0;
        ::el_get(editor, EL_GETTC, "co", &count, nullptr);
        return count;
    }

    static char* left_prompt(EditLine* editor) { return of(editor).prompt.data(); }
    static char* right_prompt(EditLine* editor);
    static unsigned char on_tab(EditLine* editor, int /*key*/);
    static unsigned char on_blank(EditLine* editor, int /*key*/) {
        return ::el_insertstr(editor, " ") == 0 ? CC_REFRESH : CC_ERROR;
    }
    static unsigned char on_end(EditLine* editor, int key) {
        of(editor).ended_by = key;
        if (key == kControlC) {
            ::el_insertstr(editor, "^C");
        }
        ::el_push(editor, kEndOfLineKey);
        return CC_REFRESH;
    }

    std::string history_file;
    HistoryPointer typed;  // Also the lines that the file must not have.
    std::unique_ptr<EditLine, decltype(&::el_end)> editor{nullptr, ::el_end};
    std::string prompt = {};
    std::string hint = {};
    int ended_by = 0;
};

char* LineEditor::State::right_prompt(EditLine* editor) {
    State& state = of(editor);
    const LineInfo* const info = ::el_line(editor);
    const std::string line(info->buffer, info->lastchar);
    const std::size_t used = display_width(state.prompt + line) + kHintGap;
    const std::size_t room = std::max(columns(editor), used) - used;
    state.hint = state.ended_by == 0 && room >= kHintColumnsMin ? hint_for(line) : "";
    if (state.hint.size() > room) {
        state.hint = state.hint.substr(0, room - 3) + "...";
    }
    return state.hint.data();
}

// Types what all completions begin with. If that is nothing new, lists them.
unsigned char LineEditor::State::on_tab(EditLine* editor, int /*key*/) {
    const std::string line = before_cursor(editor);
    const std::vector<std::string> found = completions_of(line);
    if (found.empty()) {
        return CC_ERROR;
    }
    const std::size_t begun = line.size() - (line.rfind(' ') + 1);
    std::string shared = found.front() + " ";
    std::size_t width = 0;
    for (const std::string& word : found) {
        shared.erase(std::ranges::mismatch(shared, word + " ").in1, shared.end());
        width = std::max(width, word.size() + 2);
    }
    if (shared.size() > begun) {
        ::el_deletestr(editor, static_cast<int>(begun));
        ::el_insertstr(editor, shared.c_str());
        return CC_REFRESH;
    }
    const std::size_t in_a_row = std::max<std::size_t>(columns(editor) / width, 1);
    std::string list;
    for (std::size_t i = 0; i < found.size(); ++i) {
        list += (i % in_a_row == 0 ? "\n" : "") + found[i];
        list.append(width - found[i].size(), ' ');
    }
    std::puts(list.c_str());
    return CC_REDISPLAY;
}

void hold_terminal_signals() {
    mask_editor_signals(SIG_BLOCK);
}

void allow_terminal_signals() {
    mask_editor_signals(SIG_UNBLOCK);
}

bool take_interrupt() {
    const sigset_t interrupt = set_of({SIGINT});
    const timespec at_once{};
    return ::sigtimedwait(&interrupt, nullptr, &at_once) == SIGINT;
}

LineEditor::LineEditor(std::string history_file) {
    const sigset_t interrupt = set_of({SIGINT});
    ::sigprocmask(SIG_BLOCK, &interrupt, nullptr);
    // In the C locale libedit would drop all letters beyond ASCII from a value.
    if (std::setlocale(LC_CTYPE, "C.UTF-8") == nullptr) {
        static_cast<void>(std::setlocale(LC_CTYPE, ""));
    }
    HistoryPointer typed = load_history(history_file);
    state_ = std::make_unique<State>(State{std::move(history_file), std::move(typed)});
    state_->editor.reset(::el_init("distkv", stdin, stdout, stderr));
    EditLine* const editor = state_->editor.get();
    CHECK(editor != nullptr);
    ::el_set(editor, EL_CLIENTDATA, state_.get());
    ::el_set(editor, EL_EDITOR, "emacs");
    ::el_set(editor, EL_SIGNAL, 1);
    ::el_set(editor, EL_HIST, ::history, state_->typed.get());
    ::el_set(editor, EL_PROMPT, State::left_prompt);
    ::el_set(editor, EL_RPROMPT, State::right_prompt);
    ::el_set(editor, EL_SETTY, "-d", "-intr", nullptr);  // At the prompt Control-C is a key.
    ::el_set(editor, EL_ADDFN, "complete", "", State::on_tab);
    ::el_set(editor, EL_ADDFN, "blank", "", State::on_blank);
    ::el_set(editor, EL_ADDFN, "end", "", State::on_end);
    for (const auto& [key, function] : {std::pair("^I", "complete"),
                                        {" ", "blank"},
                                        {"^J", "end"},
                                        {"^M", "end"},
                                        {"^C", "end"},
                                        {"^R", "em-inc-search-prev"},
                                        {"^W", "ed-delete-prev-word"},
                                        {"\\e[3~", "ed-delete-next-char"},
                                        {kEndOfLineKey, "ed-newline"}}) {
        ::el_set(editor, EL_BIND, key, function, nullptr);
    }
}

LineEditor::~LineEditor() = default;

std::optional<std::string> LineEditor::read(std::string prompt) {
    state_->prompt = std::move(prompt);
    state_->ended_by = 0;
    int count = 0;
    const char* const typed = ::el_gets(state_->editor.get(), &count);
    // Drops a Control-C that came before this line, so that it cannot interrupt the new command.
    take_interrupt();
    if (typed == nullptr) {
        return std::nullopt;
    }
    std::string line = state_->ended_by == kControlC ? "" : typed;
    line.erase(line.find_last_not_of("\n ") + 1);
    HistEvent event;
    if (!line.empty()) {
        ::history(state_->typed.get(), &event, H_ENTER, line.c_str());
    }
    if (may_be_saved(line)) {
        // Another shell may have added lines. libedit makes the file for its owner only.
        const HistoryPointer saved = load_history(state_->history_file);
        ::history(saved.get(), &event, H_ENTER, line.c_str());
        ::history(saved.get(), &event, H_SAVE, state_->history_file.c_str());
    }
    return line;
}

}  // namespace distkv::cli
