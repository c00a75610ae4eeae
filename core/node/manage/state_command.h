// A StateCommand reads or changes the store of durable actors for an operator, in a node or without one.
// motet/control.h lists the commands.
// Knows: their words and their output. Must never know: actors, or the kind of the store.
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/random.h"
#include "core/node/manage/migrate_command.h"
#include "core/store/store.h"

namespace motet {

struct CommandOutput;

// The outer error is that of the store, and the inner one that of the command.
using CommandAnswer = Result<Result<CommandOutput>>;

// Takes the next word of a command, up to a space.
std::string_view take_command_word(std::string_view &words);

// Reads words of the form NAME=VALUE. command: for the error. accepted: the names, as in "path|key". Errors: INVALID.
using CommandArguments = std::map<std::string_view, std::string>;
Result<CommandArguments> parse_arguments(const std::string &command, std::string_view words, std::string_view accepted);

// Returns a line of `state kinds`, which the snapshot has too.
nlohmann::ordered_json describe_kind(const store::TasksOfKind &kind, store::Millis now);

struct StateCommand {
    enum class Verb {
        list,
        export_,
        show,
        put,
        erase,
        finish,
        messages,
        parked,
        retry,
        discard,
        backup,
        migrate,
        paths,
        purge,
        fork,
        copy,
        kinds,
        tasks,
        retry_tasks,
        cancel_tasks,
        pause,
        resume,
        changes,
        ignore
    };

    // words: what follows "state". Errors: INVALID.
    static Result<StateCommand> parse(std::string_view words);

    // Returns whether it shows a payload, destroys data or writes a file.
    bool needs_local_user() const;

    // Returns whether it changes nothing, and writes no file.
    bool only_looks() const;

    bool has_pages() const;

    // Returns its entry for the record of changes, which has the words of the command line and no payload.
    store::Change change(store::Millis now) const;

    // Makes one request to an open store, as a job does. A locked table gives the command the error NOT_BEGUN.
    static CommandAnswer run(store::Store &store, const StateCommand &command);

    // Does the same, and returns either error. That of the store begins with its name.
    Result<CommandOutput> run_on(store::Store &store) const;

    // Opens the store of a URL for this command. Errors: those of the store, and NOT_FOUND.
    Result<CommandOutput> run_at(const std::string &url, Nanos timeout) const;

    Verb verb = Verb::list;
    std::string who;  // the operator, such as "token ada"; see store::Change. No argument can set it
    bool with_values = false;
    std::string path;
    std::string target;  // the URL of a copy
    std::optional<std::string> key;
    std::optional<std::pair<int64_t, int64_t>> id;  // see store::Selection; none: all parked messages
    std::string name;                               // of the file
    store::MessageId after;                         // the end of the previous page; of states: its path, and after_key
    std::string after_key;
    bool continues = false;  // an erasure, after after_key
    store::State state;      // for a put. A negative version keeps the stored one
    std::string schema;      // of that state; empty: unknown
    MigrateCommand migration;
    bool only_prints = false;         // that migration
    store::TaskQuery tasks;           // its status, type_ending and most also select messages
    bool cuts_values = false;         // a list leaves out large payloads, as the view of a key does
    std::vector<int64_t> serials;     // of tasks
    std::vector<std::string> fields;  // that old code may ignore
    bool is_unchecked = false;        // they need not be in a recorded schema
    const Clock *clock = nullptr;     // nullptr: that of the operating system
    int64_t nonce = static_cast<int64_t>(random_number());  // for the ids of the outcomes that it stores

  private:
    CommandAnswer request(store::Store &store) const;
};

}  // namespace motet
