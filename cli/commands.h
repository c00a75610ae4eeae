// The commands of the program `motet`; docs/command-line.md describes them. Each returns its exit code. It throws
// UsageError for wrong arguments, and another exception if it fails.
// Knows: the values of the arguments. Must never know: how they are written.
#pragma once

#include <motet/codec.h>
#include <motet/config.h>
#include <motet/control.h>
#include <motet/error.h>

#include <cstdint>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/text.h"

namespace motet::cli {

enum ExitCode { kDone = 0, kRefused = 1, kUsage = 2, kNoNode = 3, kTooLate = 4, kDowned = 5, kNotAccepted = 6 };

struct UsageError : std::runtime_error {
    using std::runtime_error::runtime_error;
};

// The help would only hide its text, which lists the members.
struct MemberNotChosen : UsageError {
    using UsageError::UsageError;
};

// An error with a code of the engine.
struct Failure : std::runtime_error {
    Failure(int32_t its_code, const std::string &message) : std::runtime_error(message), code(its_code) {}
    int32_t code;
};

// A node or the store has refused a command.
struct Refusal : Failure {
    using Failure::Failure;
};

// No node has answered a command.
struct NoAnswer : Failure {
    using Failure::Failure;
};

struct NodeOptions {
    std::string config;
    std::vector<std::string> settings;  // KEY=VALUE
    std::string socket;
    bool events = false;
    bool json = false;
};
ExitCode run_node(const NodeOptions &options);

// Applies the values of --set.
void set_all(const std::vector<std::string> &settings, motet_config_t *config);

template <class Handle> using Owned = std::unique_ptr<Handle, void (*)(Handle *)>;

// Returns the settings that a program would have with this file and the variables, and those of --set.
Owned<motet_config_t> read_config(const NodeOptions &options);

struct AskOptions {
    std::string target;
    std::string name;                 // of a method or a message type
    std::vector<std::string> values;  // none; one JSON, where "-" is standard input; or several NAME=VALUE
    std::string key;                  // for idempotency
    std::string cluster;              // a URL, or addresses of members
    NodeOptions node;                 // the settings and the socket
    int timeout = 30;                 // seconds
    bool unchecked = false;           // the type needs no schema
};
// Calls a method or sends a request, and prints the reply.
ExitCode ask_actor(const AskOptions &options);

// Where a command goes if no option says so. usual: `state` goes to the store, and all others to a member.
enum class Reach { usual, member_or_store };

struct ControlOptions {
    std::string argument;  // of the command, if any
    NodeOptions settings;  // only the file and --set
    std::string cluster;   // a URL, instead of the one in the settings
    std::string node;      // a member; with the next two, a control.port
    std::string key;
    std::string node_key;
    std::string socket;
    std::string store;  // a URL, instead of a node
    Reach reach = Reach::usual;
    int timeout = 10;  // seconds
    bool json = false;
    mutable std::shared_ptr<motet_control_t> control;  // call_node() keeps its connections here
};
// Sends a command to a running node, and prints all pages of the reply.
ExitCode control_node(const std::string &command, const ControlOptions &options);

struct Reply {
    std::string text;
    std::string next;  // the argument for the next page; empty: there is none
};
Reply call_for_page(const std::string &command, const ControlOptions &options);

// Return the result of a command in the format of the options, or as JSON in any case. They throw Refusal and NoAnswer.
std::string call_node(const std::string &command, const ControlOptions &options);
std::string call_for_json(const std::string &command, const ControlOptions &options);

// Return the addresses of the members, and send one command as call_node() does. member: empty for any.
std::vector<std::string> members_of(motet_control_t *control);
Reply call_member(motet_control_t *control, const std::string &member, const std::string &line, int64_t timeout_ns);

// Returns " NAME=VALUE" in the form of motet/control.h; nothing for an empty value.
std::string command_argument(const char *name, const std::string &value);

// Prints the members, and then the releases that they run.
ExitCode show_members(const ControlOptions &options);

// Drains a node, and prints the progress until it is empty or the timeout has passed.
ExitCode drain_node(const ControlOptions &options);

struct StateOptions {
    std::string path;
    std::string url;  // to which it is copied
    std::string key;
    std::string id;
    std::string file;
    std::string method;
    std::string status;
    std::vector<std::string> fields;
    bool hex = false;        // the key is in hexadecimal digits
    bool values = false;     // of stored messages
    bool unchecked = false;  // the fields need not be in a recorded schema
};
// Runs `motet state VERB`, and prints all pages of its result.
ExitCode control_state(const std::string &verb, const StateOptions &state, ControlOptions options);

struct MigrateOptions {
    std::string file;  // with the types of a release; empty: it has no classes
    bool prints = false;
};
// Creates all that a release needs in its databases, or prints the SQL for that.
ExitCode migrate(const MigrateOptions &migration, ControlOptions options);

struct TaskOptions {  // an empty one selects all
    std::string kind;
    std::string status;
    std::string group;
    std::string entity;
    std::string name;
    std::string method;
    bool values = false;
};
// Runs `motet tasks VERB`; without a verb, it shows the kinds.
ExitCode control_tasks(const std::string &verb, const TaskOptions &tasks, const ControlOptions &options);

struct PutOptions {
    std::string target;
    std::string json;  // "-" is standard input
    std::string type;  // empty: that of the stored state
    int version = -1;  // negative: that of the stored state
    bool unchecked = false;
};
// These two end when the live actor knows the change. The first prints the former state.
ExitCode put_state(const PutOptions &put, const ControlOptions &options);
ExitCode erase_key(const std::string &target, const ControlOptions &options);

enum class View { live, once, problems };
// Shows the snapshot of the cluster of a running node.
ExitCode show_console(View view, const ControlOptions &options);

// Shows all that the cluster and its store have of one key.
ExitCode show_key(const std::string &entity, ControlOptions options);

struct CheckOptions {
    std::vector<std::string> files;    // the older releases, and the new one last
    std::vector<std::string> removed;  // the stored classes that may have vanished
    bool strict = false;               // a suspect difference of a plain message fails too
};
// Compares files with message types, and prints the differences.
ExitCode check_types(const CheckOptions &options, bool json);

struct GenerateOptions {
    std::string language;
    std::vector<std::string> files;  // none: the types of a running node
    std::string name;                // of the package, namespace or class
    std::vector<std::string> tasks;  // the classes that serve tasks
};
// Prints source code with a class for each message type.
ExitCode generate_types(const GenerateOptions &options, const ControlOptions &control);

struct KeygenOptions {
    std::string authorized_keys;
    std::vector<std::string> names;    // with authorized_keys: NAME=ADDRESS of nodes. Otherwise one file
    std::vector<std::string> clients;  // NAME or NAME=ADDRESS
};
ExitCode make_keys(const KeygenOptions &options);

struct WireOptions {
    std::vector<std::string> frames;  // hexadecimal digits
    std::string capture;
};
ExitCode print_frames(const WireOptions &options);

// Prints an error. Returns exit_code.
ExitCode report(const Failure &failure, bool json, ExitCode exit_code);

// Throws an error as a Failure, with a text before its message, and frees it. Does nothing for nullptr.
void throw_if(motet_error_t *error, const std::string &before = "");
void throw_if_unanswered(motet_error_t *error);  // as NoAnswer

// Returns the bytes, and frees them.
std::string take_bytes(motet_bytes_t *bytes);

// Returns JSON on one line, in which bytes that are not UTF-8 become U+FFFD.
std::string json_text(const nlohmann::ordered_json &value);

// Returns a wrong argument for an error. It cuts a URL of PostgreSQL, which can have a password.
std::string quote_argument(const std::string &argument);

struct Target {
    std::string path;                // as it was spawned; empty for an empty text
    std::optional<std::string> key;  // never empty
};
// Reads orders, orders/4711 or a path such as /user/orders. The key is all that follows the first slash. In it, % and
// two hexadecimal digits stand for a byte, as in the log.
Target parse_target(const std::string &text);

// Throws if the file cannot be read, or has more than this number of bytes.
std::string read_file(const std::string &path, size_t most = SIZE_MAX);

// Reads a file of `motet types --json`. Also throws if it is larger or deeper than any such file.
std::string read_schemas(const std::string &path);

}  // namespace motet::cli
