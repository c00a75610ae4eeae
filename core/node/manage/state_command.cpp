#include "core/node/manage/state_command.h"

#include <sodium.h>

#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include "core/base/config/value.h"
#include "core/base/json.h"
#include "core/base/percent.h"
#include "core/base/text.h"
#include "core/call/deferral.h"
#include "core/durable/discard.h"
#include "core/durable/step/origin.h"
#include "core/durable/step/progress.h"
#include "core/durable/step/step_rows.h"
#include "core/durable/step/step_tasks.h"
#include "core/features/contract/schema.h"
#include "core/local/actor/path.h"
#include "core/local/message/codec.h"
#include "core/local/message/timestamp.h"
#include "core/store/copy.h"
#include "core/store/rules.h"

namespace motet {

namespace {

constexpr std::string_view kStateVerbs =
    "list|export|show|put|erase|finish|messages|parked|retry|discard|backup|migrate|paths|purge|fork|copy|"
    "kinds|tasks|retry-tasks|cancel-tasks|pause|resume|changes|ignore";

// For each verb: the argument that it needs, and all that it accepts.
constexpr std::pair<std::string_view, std::string_view> kStateArguments[] = {
    {"", "path|key|after-path|after-key"},
    {"", "path|key|after-path|after-key"},
    {"path", "path|key|values"},
    {"path", "path|key|type|value|version|schema"},
    {"path", "path|key|after-key"},
    {"path", "path|key"},
    {"", "path|key|method|status|values|after-path|after-partition|after-backlog|after-due|after-id"},
    {"", "path|key|method|values|after-path|after-partition|after-backlog|after-due|after-id"},
    {"id", "id"},
    {"id", "id"},
    {"file", "file"},
    {"", "types|members|print"},
    {"", "after-path"},
    {"path", "path"},
    {"", ""},
    {"to", "to"},
    {"", ""},
    {"", "kind|status|group|path|key|name|method|values|after-id"},
    {"serials", "serials"},
    {"serials", "serials"},
    {"kind", "kind"},
    {"kind", "kind"},
    {"", "path|key|after-due|after-id"},
    {"path", "path|fields"}};

std::string hex_of_key(std::string_view bytes) {
    std::string text(2 * bytes.size(), '\0');
    sodium_bin2hex(text.data(), text.size() + 1, reinterpret_cast<const uint8_t *>(bytes.data()), bytes.size());
    return text;
}

std::string text_member(const std::string &name, std::string_view text) {
    std::string out = '"' + name + "\":";
    put_json_text(out, text);
    return out;
}

std::string actor_members(const store::ActorId &actor) {
    return text_member("path", actor.path) + "," +
           (is_utf8(actor.key) ? text_member("key", actor.key) : text_member("key_hex", hex_of_key(actor.key)));
}

// A payload without an equivalent in JSON is shown as it is stored, so that a damaged one can be exported too.
std::string payload_member(const std::string &type, const std::string &data) {
    const std::string_view codec = codec_of(type);
    if (codec == "utf8" && is_utf8(data)) {
        return text_member("value", data);
    }
    const Result<std::string> packed = codec == "json" ? json_to_msgpack(data) : Result<std::string>(data);
    if (packed.ok() && (codec == "json" || codec == "msgpack")) {
        const Result<std::string> value =
            json_from_msgpack({reinterpret_cast<const uint8_t *>(packed.value().data()), packed.value().size()});
        if (value.ok()) {
            return "\"value\":" + value.value();
        }
    }
    std::string text(sodium_base64_encoded_len(data.size(), sodium_base64_VARIANT_ORIGINAL) - 1, '\0');
    sodium_bin2base64(text.data(), text.size() + 1, reinterpret_cast<const uint8_t *>(data.data()), data.size(),
                      sodium_base64_VARIANT_ORIGINAL);
    return text_member("base64", text);
}

constexpr int32_t kMostOfValue = 4 << 10;
constexpr const char *kCut = ",\"cut\":true";

// The payload of a message or task. size: that in the store, which can have left out the data.
std::string arguments_member(const StateCommand &command, const auto &call, int64_t size) {
    return !command.with_values                         ? ""
           : command.cuts_values && size > kMostOfValue ? kCut
                                                        : "," + payload_member(call.type, call.data);
}

std::string line_with_tabs(std::initializer_list<std::string_view> fields) {
    std::string line;
    for (const std::string_view field : fields) {
        line += printable(field) + "\t";
    }
    line.back() = '\n';
    return line;
}

std::string state_line(const StateCommand &command, const store::ActorId &actor, const store::State &state) {
    const std::string version = std::to_string(state.version), size = std::to_string(state.data.size());
    if (!command.json && !command.with_values) {
        return line_with_tabs({actor.path, actor.key, state.type, version, size});
    }
    return "{" + actor_members(actor) + "," + text_member("type", state.type) + ",\"version\":" + version +
           ",\"size\":" + size + (command.with_values ? "," + payload_member(state.type, state.data) : "") + "}\n";
}

std::string time_text(store::Millis time) {
    return timestamp_text({time / 1000, static_cast<uint32_t>(time % 1000 * kMillisecond)}).value_or("never");
}

std::string time_member(const std::string &name, store::Millis time) {
    return time > 0 ? text_member(name, time_text(time)) : '"' + name + "\":null";
}

std::string due_text(const store::Message &message) {
    const store::Millis due = message.due;
    if (due != store::kParked && awaits_release(message.error)) {
        return "release";
    }
    if (due <= store::kOverdue || due >= store::kAtClaim) {
        return due == store::kParked ? "parked" : due == store::kAtClaim ? "start" : "now";
    }
    return time_text(due);
}

// All but its payload.
std::string message_members(const store::Message &message) {
    const bool is_of_task = message.is_of_task;
    return text_member("id", store::public_id(message)) + "," + actor_members(message.actor) + "," +
           text_member("type", message.type) + "," + text_member("due", due_text(message)) + "," +
           time_member("stored", message.stored) + "," + text_member("reminder", is_of_task ? "" : message.name) + "," +
           text_member("task", is_of_task ? message.name : "") + "," + text_member("schedule", message.schedule) +
           ",\"attempts\":" + std::to_string(message.attempts) + "," + text_member("error", message.error);
}

std::string stored_message_line(const StateCommand &command, const store::Message &message) {
    if (!command.json && !command.with_values) {
        return line_with_tabs({store::public_id(message), message.actor.path, message.actor.key, message.type,
                               due_text(message), message.is_of_task ? "task " + message.name : message.name,
                               std::to_string(message.attempts), message.error});
    }
    return "{" + message_members(message) + arguments_member(command, message, std::ssize(message.data)) + "}\n";
}

// The type of a call has the folded name of its method, which a search in the code would not find. The schemas in the
// store have its spelling, so this needs no node that knows the class. The spelling of a host wins over a caller's.
Status spell_types(store::Store &store, const std::vector<std::string *> &types) {
    std::set<std::string> classes, sought;
    for (const std::string *type : types) {
        sought.insert('"' + *type + '"');
        classes.insert(type->substr(0, type->rfind('.')));
    }
    Result<std::vector<store::RecordedSchema>> recorded = std::vector<store::RecordedSchema>();
    if (!classes.empty()) {
        recorded = store.queries().exchange_schemas({{}, {classes.begin(), classes.end()}});
    }
    if (!recorded.ok()) {
        return std::move(recorded.status());
    }
    std::map<std::string, std::string> spelled;
    for (const store::RecordedSchema &each : recorded.value()) {
        if (std::ranges::none_of(sought, [&](const auto &name) { return each.json.find(name) != std::string::npos; })) {
            continue;  // an old class has thousands, and a page asks each second
        }
        const Result<contract::Schema> schema = contract::Schema::parse(each.json);
        if (schema.ok() && schema.value().is_method && (each.is_hosted || !spelled.contains(schema.value().name))) {
            spelled[schema.value().name] = each.of_class + '.' + schema.value().spelling;
        }
    }
    for (std::string *type : types) {
        if (const auto found = spelled.find(*type); found != spelled.end()) {
            *type = found->second;
        }
    }
    return {};
}

void add_types(auto &calls, std::vector<std::string *> &types) {
    for (auto &each : calls) {
        if constexpr (requires { each.task; }) {
            types.push_back(&each.task.type);
        } else {
            if (durable::Origin origin = durable::Origin::of(each.message);
                origin.kind == durable::Origin::Kind::outcome) {
                each.message.type = std::move(origin.done.type);  // the method that fails, and not its parameter
            }
            types.push_back(&each.message.type);
        }
    }
}

void add_types(store::KeyView &view, std::vector<std::string *> &types) {
    add_types(view.tasks, types);
    for (store::KeyView::Messages *list : {&view.named, &view.waiting, &view.sent}) {
        add_types(list->found, types);
    }
}

// found: a view, or a list of messages or tasks.
template <typename T> Result<T> with_spelling(store::Store &store, Result<T> found) {
    std::vector<std::string *> types;
    if (found.ok()) {
        add_types(found.value(), types);
    }
    Status status = spell_types(store, types);
    return status.ok() ? std::move(found) : Result<T>(std::move(status));
}

// The record of a change of stored work has the type as one of its words.
Result<std::vector<store::Change>> with_spelling(store::Store &store, Result<std::vector<store::Change>> found) {
    if (!found.ok()) {
        return found;
    }
    std::vector<std::vector<std::string>> texts(found.value().size());
    std::vector<std::string *> types;
    for (size_t i = 0; i < texts.size(); ++i) {
        for (std::string_view rest = found.value()[i].what; !rest.empty();) {
            texts[i].emplace_back(take_command_word(rest));
        }
        for (std::string &word : texts[i]) {
            if (word.find('.') != std::string::npos && is_utf8(word)) {
                types.push_back(&word);
            }
        }
    }
    if (Status status = spell_types(store, types); !status.ok()) {
        return status;
    }
    for (size_t i = 0; i < texts.size(); ++i) {
        found.value()[i].what = joined(texts[i], " ");
    }
    return found;
}

std::string change_members(const store::Change &change) {
    return "\"time_ms\":" + std::to_string(change.time) + "," + text_member("who", change.who) + "," +
           text_member("what", change.what);
}

// ---- One key as a whole

constexpr int32_t kMostShown = 20;
constexpr int64_t kMostOfState = 256 << 10;

std::string json_of_state(const StateCommand &command, const store::State &state) {
    const std::string value = !command.with_values                    ? ""
                              : std::ssize(state.data) > kMostOfState ? kCut
                                                                      : "," + payload_member(state.type, state.data);
    return "{" + text_member("type", state.type) + ",\"version\":" + std::to_string(state.version) +
           ",\"size\":" + std::to_string(state.data.size()) + value + "}";
}

// A user can have written anything into the table.
std::string json_of_row(const StateCommand &command, const store::KeyView::Row &row) {
    const int64_t *const number = std::get_if<int64_t>(&row.id);
    const std::string value = !command.with_values             ? ""
                              : json_to_msgpack(row.json).ok() ? ",\"value\":" + row.json
                                                               : kCut;
    return "{" + (number ? "\"id\":" + std::to_string(*number) : text_member("id", std::get<std::string>(row.id))) +
           value + "}";
}

std::string json_of_task(const StateCommand &command, const store::KeyView::Task &found, store::Millis now) {
    const auto &[task, is_parked, size] = found;
    const char *const status = !task.node.empty() ? "running"
                               : is_parked        ? "parked"
                               : task.due > now   ? "delayed"
                                                  : "waiting";
    return "{" + text_member("serial", std::to_string(task.serial)) + "," + text_member("name", task.name) + "," +
           text_member("id", durable::TaskTerms::of(task).id) + "," + text_member("kind", task.kind) + "," +
           text_member("type", task.type) + "," + text_member("status", status) + "," + text_member("node", task.node) +
           ",\"attempts\":" + std::to_string(task.attempts) + "," + text_member("error", task.error) + "," +
           time_member("since", task.started) + "," + time_member("due", task.due) +
           arguments_member(command, task, size) + "}";
}

// No table has the time of each step, because that would cost a write. But all that a step stores has its time.
store::Millis last_step_of(const store::KeyView &view) {
    store::Millis last = view.saved;
    for (const auto &[message, size] : view.named.found) {
        last = std::max(last, message.due == store::kPost ? 0 : message.stored);
    }
    for (const auto &[message, size] : view.sent.found) {
        last = std::max(last, message.stored);
    }
    for (const auto &[task, is_parked, size] : view.tasks) {
        last = std::max(last, task.started);
    }
    return last;
}

// The outcome of a task has a name like a reminder, but waits like a post.
std::string json_of_view(const StateCommand &command, const store::ActorId &actor, const store::KeyView &view,
                         const std::vector<store::Change> &changes, store::Millis now) {
    std::set<std::string> more;
    const auto list = [&more](const char *name, const auto &items, bool is_partial, const auto &json_of) {
        if (is_partial || std::ssize(items) > kMostShown) {
            more.insert('"' + std::string(name) + '"');
        }
        return "[" + joined(std::span(items).first(std::min<size_t>(items.size(), kMostShown)), ",", json_of) + "]";
    };
    const auto messages = [&](const char *name, const store::KeyView::Messages &all) {
        const auto json_of = [&](const store::KeyView::Message &each) {
            const auto &[message, size] = each;
            return "{" + message_members(message) + arguments_member(command, message, size) + "}";
        };
        return ",\"" + std::string(name) + "\":" + list(name, all.found, all.is_partial, json_of);
    };
    store::KeyView::Messages reminders{{}, std::ssize(view.named.found) > kMostShown}, waiting = view.waiting;
    for (const store::KeyView::Message &each : view.named.found) {
        (each.message.due == store::kPost ? waiting : reminders).found.push_back(each);
    }
    std::ranges::sort(waiting.found, {}, [](const auto &each) { return each.message.id; });
    const auto of_collection = [&](const store::KeyView::Collection &each) {
        const auto of_row = [&](const store::KeyView::Row &row) { return json_of_row(command, row); };
        return "{" + text_member("collection", each.name) + (each.is_locked ? ",\"locked\":true" : "") +
               ",\"latest\":" + list("rows", each.rows, false, of_row) + "}";
    };
    std::string json = "{" + actor_members(actor) +
                       ",\"state\":" + (view.state ? json_of_state(command, *view.state) : "null") + "," +
                       time_member("last_step", last_step_of(view));
    json += ",\"rows\":[" + joined(view.collections, ",", of_collection) + "]";
    json += messages("reminders", reminders);
    json +=
        ",\"tasks\":" + list("tasks", view.tasks, false, [&](auto &each) { return json_of_task(command, each, now); });
    json += messages("waiting", waiting);
    json += messages("sent", view.sent);
    json +=
        ",\"changes\":" + list("changes", changes, false, [](auto &each) { return "{" + change_members(each) + "}"; });
    return json + ",\"more\":[" + joined(more, ",") + "]}\n";
}

std::string page_of(const StateCommand &command, const std::vector<store::StoredState> &rows) {
    if (rows.empty()) {
        return {};
    }
    const store::ActorId &last = rows.back().actor;
    std::string page = "after-path=" + escape_argument(last.path) + " after-key=" + escape_argument(last.key) + "\n";
    for (const store::StoredState &row : rows) {
        page += state_line(command, row.actor, row.state);
    }
    return page;
}

std::string page_of(const StateCommand &command, const std::vector<store::StoredMessage> &rows) {
    if (rows.empty()) {
        return {};
    }
    const store::MessageId &last = rows.back().row;
    std::string page = "after-path=" + escape_argument(last.path) +
                       " after-partition=" + std::to_string(last.partition) +
                       " after-backlog=" + std::to_string(last.backlog) + " after-due=" + std::to_string(last.due) +
                       " after-id=" + std::to_string(last.id) + "\n";
    for (const store::StoredMessage &row : rows) {
        // The store cannot select by method, since it knows neither callbacks nor the spellings of the inbox.
        const std::string_view type = row.message.type;
        if (folded(type.substr(0, type.rfind('+'))).ends_with(command.tasks.type_ending)) {
            page += stored_message_line(command, row.message);
        }
    }
    return page;
}

std::string page_of(const StateCommand &command, const std::vector<store::StoredPath> &rows) {
    std::string page = rows.empty() ? "" : "after-path=" + escape_argument(rows.back().path) + "\n";
    for (const auto &[path, host] : rows) {
        page += command.json ? "{" + text_member("path", path) + "," + text_member("host", host) + "}\n"
                             : line_with_tabs({path, host.empty() ? std::string_view("unhosted") : host});
    }
    return page;
}

std::string page_of(const StateCommand &command, const std::vector<store::Change> &rows) {
    if (rows.empty()) {
        return {};
    }
    std::string page =
        "after-due=" + std::to_string(rows.back().time) + " after-id=" + std::to_string(rows.back().number) + "\n";
    for (const store::Change &row : rows) {
        page += command.json ? "{" + change_members(row) + "," + actor_members(row.actor) + "}\n"
                             : line_with_tabs({time_text(row.time), row.who, row.what, row.actor.path, row.actor.key});
    }
    return page;
}

Status store_in_use(const std::string &host) {
    return {Code::ADDRESS_IN_USE,
            "the store is in use by " + printable(host) + "; fork only a copy, before any node runs on it"};
}

Status no_such_state(const store::ActorId &actor) {
    return {Code::NOT_FOUND, "the store has no state of " + excerpt(actor.path) +
                                 (actor.key.empty() ? " without a key" : " with the key " + excerpt(actor.key)) +
                                 "; `motet state list` shows the paths and keys"};
}

// A rejection is the outcome of the command, and no error of the store.
Status unless_rejected(Status status, Result<std::string> &outcome) {
    if (status.code() != Code::REFUSAL && status.code() != Code::INVALID) {
        return status;
    }
    outcome = Status(Code::REFUSAL, "a constraint or trigger refuses the change: " + status.message());
    return {};
}

// Without the schema, the published row has the names of the fields as they are stored. The next owner mends that.
Status put_state(const StateCommand &command, store::Store &store, store::Millis now, Result<std::string> &outcome) {
    const store::ActorId actor{command.path, command.key.value_or("")};
    const store::State &state = command.state;
    Result<contract::Schema> schema = contract::Schema::parse(command.schema);
    if (!command.schema.empty() && !schema.ok()) {
        outcome = std::move(schema.status());
        return {};
    }
    if (state.data.size() > durable::Step::kMaxBytes) {
        outcome = Status(Code::TOO_LARGE, "the state has " + std::to_string(state.data.size()) +
                                              " bytes, but at most 16 MiB are accepted");
        return {};
    }
    auto former = store.admin().put(
        {actor, state.type, state.version < 0 ? std::nullopt : std::optional(state.version), state.data,
         durable::published_json(schema.ok() ? &schema.value() : nullptr, state), !schema.ok(), now},
        command.change(now));
    if (former.ok() && former.value()) {
        StateCommand with_value;
        with_value.with_values = true;
        outcome = state_line(with_value, actor, *former.value());
    } else if (former.ok()) {
        outcome = no_such_state(actor);
    }
    return std::move(former.status());
}

Status show_stored(const StateCommand &command, store::Store &store, store::Millis now, Result<std::string> &outcome) {
    const store::ActorId actor{command.path, command.key.value_or("")};
    Result<store::KeyView> view =
        with_spelling(store, store.admin().view_key({actor, kMostShown, command.with_values ? kMostOfValue : 0}));
    if (!view.ok()) {
        return std::move(view.status());
    }
    auto changes = with_spelling(
        store, store.admin().list_changes({.path = actor.path, .key = actor.key, .most = kMostShown + 1}));
    if (changes.ok()) {
        outcome = json_of_view(command, actor, view.value(), changes.value(), now);
    }
    return std::move(changes.status());
}

bool is_empty(const store::KeyView &view) {
    return !view.state && view.saved == 0 && view.tasks.empty() && view.named.found.empty() &&
           view.sent.found.empty() &&
           std::ranges::all_of(view.collections, [](const auto &each) { return each.rows.empty() && !each.is_locked; });
}

// A mistyped key must not look like an erased one.
Status erase_key(const StateCommand &command, store::Store &store, store::Millis now, Result<std::string> &outcome) {
    const store::ActorId actor{command.path, command.key.value_or("")};
    Result<store::KeyView> before = command.continues ? store::KeyView() : store.admin().view_key({actor, 0});
    if (!before.ok()) {
        return std::move(before.status());
    }
    Result<store::Erased> erased = durable::erase_and_tell(
        store.admin(), actor, command.continues ? std::optional(command.after_key) : std::nullopt, now, command.nonce,
        command.change(now));
    if (!erased.ok()) {
        return std::move(erased.status());
    }
    const bool had_nothing = !command.continues && erased.value().count == 0 && is_empty(before.value());
    outcome = erased.value().has_more ? "after-key=" + escape_argument(erased.value().after)
              : had_nothing           ? "nothing"
                                      : "erased";
    return {};
}

std::string name_of_unfinished(store::Unfinished unfinished) {
    constexpr const char *kNames[] = {"", "rows", "host"};
    return kNames[static_cast<size_t>(unfinished)];
}

Result<std::string> outcome_of_copy(const StateCommand &command, const store::Copied &copied) {
    if (!copied.host.empty()) {
        return Status(Code::ADDRESS_IN_USE, "the store is in use by " + printable(copied.host) +
                                                ", whose further steps the copy would lack; stop all nodes first");
    }
    if (!command.json) {
        const auto count = [](const auto &each) { return line_with_tabs({each.first, std::to_string(each.second)}); };
        const auto left = [](const std::string &each) { return line_with_tabs({"not copied", each}); };
        return joined(copied.rows, "", count) + joined(copied.left_out, "", left);
    }
    const auto quoted = [](const std::string &text) {
        std::string out;
        put_json_text(out, text);
        return out;
    };
    const auto count = [&](const auto &each) { return quoted(each.first) + ":" + std::to_string(each.second); };
    return "{\"rows\":{" + joined(copied.rows, ",", count) + "},\"not_copied\":[" +
           joined(copied.left_out, ",", quoted) + "]}";
}

std::vector<std::string> split_at_commas(std::string_view rest) {
    std::vector<std::string> names;
    while (!rest.empty()) {
        names.emplace_back(rest.substr(0, rest.find(',')));
        rest.remove_prefix(std::min(names.back().size() + 1, rest.size()));
    }
    std::erase(names, "");
    return names;
}

Result<std::string> outcome_of_migration(const StateCommand &command, const std::string &url, Nanos timeout) {
    Result<std::string> text =
        command.only_prints ? command.migration.script(url) : command.migration.apply(url, timeout);
    if (text.ok() && command.json) {
        return "{" + text_member(command.only_prints ? "sql" : "report", text.value()) + "}";
    }
    return text;
}

Result<std::string> count_of_messages(const StateCommand &command, int64_t count) {
    if (count == 0 && command.id) {
        const std::string id = store::public_id({.id = command.id->first, .nonce = command.id->second});
        return Status(Code::NOT_FOUND,
                      command.verb == StateCommand::Verb::retry
                          ? "no parked call that may run again has the id " + id +
                                "; `motet state parked` shows the ids"
                          : "no stored call has the id " + id + "; `motet state messages` shows the ids");
    }
    return command.json ? "{\"messages\":" + std::to_string(count) + "}" : std::to_string(count) + "\n";
}

Result<std::string> describe_fork(const StateCommand &command, const store::Fork &forked) {
    const std::string paused = std::to_string(forked.paused), deleted = std::to_string(forked.deleted);
    if (forked.deleted == 0) {
        return count_of_messages(command, forked.paused);
    }
    return command.json ? "{\"messages\":" + paused + ",\"deleted_from_inbox\":" + deleted + "}"
                        : paused + "\nrows deleted from the inbox: " + deleted + "\n";
}

// Returns the error of a request, or gives the outcome the text for its result.
Status describe_in(Result<std::string> &outcome, auto result, const auto &describe) {
    if (result.ok()) {
        outcome = describe(result.value());
    }
    return std::move(result.status());
}

// ---- Tasks

Result<StateCommand> with_tasks(StateCommand command, std::map<std::string_view, std::string> &arguments) {
    const bool is_of_tasks = command.verb == StateCommand::Verb::tasks;
    const std::string_view statuses = is_of_tasks ? "waiting|delayed|running|failing|parked" : "failing|parked";
    command.tasks = {arguments["kind"], arguments["status"], arguments["group"], command.path,
                     arguments["key"],  arguments["name"],   command.after.id};
    command.tasks.most_bytes = command.with_values ? store::MessageQuery().most_bytes : 0;
    command.tasks.type_ending = arguments["method"].empty() ? "" : "." + folded(arguments["method"]);
    if (const std::string &status = command.tasks.status; !status.empty() && !find_choice(statuses, status)) {
        return Status(Code::INVALID, std::string("the status of a ") + (is_of_tasks ? "task" : "message") + " is " +
                                         describe_choices(statuses) + ", and not " + excerpt(status));
    }
    for (const std::string &text : split_at_commas(arguments["serials"])) {
        const std::optional<int64_t> serial = parse_integer(text);
        if (!serial) {
            return Status(Code::INVALID, "the serial of a task is a number, and not " + excerpt(text));
        }
        command.serials.push_back(*serial);
    }
    return command;
}

std::string line_of_kind(const StateCommand &command, const store::TasksOfKind &kind, store::Millis now) {
    const char *const status = kind.status();
    const std::string waiting = std::to_string(kind.waiting), delayed = std::to_string(kind.delayed);
    const std::string running = std::to_string(kind.running), failing = std::to_string(kind.failing);
    const std::string parked = std::to_string(kind.parked), wait = std::to_string(kind.wait(now) / 1000);
    if (!command.json) {
        return line_with_tabs({kind.kind, status, waiting, delayed, running, failing, parked, wait, kind.error});
    }
    return "{" + text_member("kind", kind.kind) + "," + text_member("status", status) + ",\"waiting\":" + waiting +
           ",\"delayed\":" + delayed + ",\"running\":" + running + ",\"failing\":" + failing + ",\"parked\":" + parked +
           ",\"wait\":" + wait + "," + text_member("error", kind.error) + "}\n";
}

// The serial is a text, because many readers of JSON would round it.
std::string page_of(const StateCommand &command, const std::vector<store::ListedTask> &rows) {
    std::string page = rows.empty() ? "" : "after-id=" + std::to_string(rows.back().task.serial) + "\n";
    for (const auto &[task, status] : rows) {
        const std::string attempts = std::to_string(task.attempts), crashes = std::to_string(task.crashes);
        if (!command.json && !command.with_values) {
            page += line_with_tabs({std::to_string(task.serial), task.path, task.key, task.name, task.type, task.group,
                                    status, time_text(task.due), attempts, crashes, task.error});
            continue;
        }
        page += "{" + text_member("serial", std::to_string(task.serial)) + "," + actor_members({task.path, task.key}) +
                "," + text_member("name", task.name) + "," + text_member("kind", task.kind) + "," +
                text_member("type", task.type) + "," + text_member("group", task.group) + "," +
                text_member("status", status) + "," + text_member("node", task.node) + "," +
                time_member("since", task.started) + "," + time_member("due", task.due) + ",\"attempts\":" + attempts +
                ",\"crashes\":" + crashes + "," + text_member("error", task.error) +
                arguments_member(command, task, std::ssize(task.data)) + "}\n";
    }
    return page;
}

Status request_about_tasks(const StateCommand &command, store::Store &store, store::Millis now,
                           Result<std::string> &outcome) {
    using Verb = StateCommand::Verb;
    const auto count = [](int64_t tasks) { return std::to_string(tasks); };
    if (command.verb == Verb::kinds) {
        return describe_in(outcome, store.queries().survey({}, now), [&](const store::Survey &survey) {
            return joined(survey.tasks, "", [&](const auto &kind) { return line_of_kind(command, kind, now); });
        });
    }
    if (command.verb == Verb::tasks) {
        return describe_in(outcome, with_spelling(store, store.admin().list_tasks(command.tasks)),
                           [&](const auto &rows) { return page_of(command, rows); });
    }
    if (command.verb == Verb::retry_tasks) {
        return describe_in(outcome, store.admin().retry_tasks(command.serials, now, command.change(now)), count);
    }
    if (command.verb == Verb::cancel_tasks) {
        store::Message failure = durable::make_failure(Code::CANCELED, "an operator has canceled the task");
        failure.stored = now;
        failure.nonce = command.nonce;
        return describe_in(outcome, store.admin().fail_tasks(command.serials, failure, command.change(now)), count);
    }
    const auto confirm = [&](bool is_known) -> Result<std::string> {
        if (!is_known) {
            return Status(Code::NOT_FOUND, "no task has had the kind " + excerpt(command.tasks.kind) +
                                               "; `motet tasks` shows the kinds");
        }
        return std::string(command.json ? "{\"ok\":true}" : "");
    };
    return describe_in(outcome,
                       store.admin().pause_kind(command.tasks.kind, command.verb == Verb::pause, command.change(now)),
                       confirm);
}

}  // namespace

std::string escape_argument(std::string_view bytes) { return percent_encoded(bytes); }

std::optional<std::string> unescape_argument(std::string_view text) {
    std::string bytes = percent_decoded(text);
    const bool has_only_escapes = std::ssize(text) - std::ssize(bytes) == 2 * std::ranges::count(text, '%');
    return has_only_escapes ? std::optional(std::move(bytes)) : std::nullopt;
}

std::string_view take_command_word(std::string_view &words) {
    const std::string_view word = words.substr(0, words.find(' '));
    words = trim(words.substr(word.size()));
    return word;
}

Result<StateCommand> StateCommand::parse(std::string_view words, bool as_json) {
    const std::string_view first = take_command_word(words);
    const auto invalid = [first](const std::string &expected) {
        return Status(Code::INVALID, "state " + excerpt(first) + ": expected " + expected);
    };
    const std::optional<int> position = find_choice(kStateVerbs, first);
    if (!position) {
        return invalid(describe_choices(kStateVerbs));
    }
    const auto &[needed, accepted] = kStateArguments[*position];
    std::map<std::string_view, std::string> values;
    while (!words.empty()) {
        const std::string_view word = take_command_word(words), argument = word.substr(0, word.find('='));
        const auto value = argument == word ? std::nullopt : unescape_argument(word.substr(argument.size() + 1));
        if (!value || !find_choice(accepted, argument) ||
            (!argument.ends_with("key") && argument != "value" && value->find('\0') != value->npos)) {
            return invalid("NAME=VALUE for " + describe_choices(accepted) + ", and not " + excerpt(word));
        }
        values[argument] = *value;
    }
    if (!needed.empty() && values[needed].empty()) {
        return invalid("its " + std::string(needed));
    }
    StateCommand command;
    command.verb = static_cast<Verb>(*position);
    command.json = as_json;
    command.with_values = command.verb == Verb::export_ || values["values"] == "on";
    command.cuts_values = command.verb == Verb::show;
    command.path = values["path"];
    command.target = values["to"];
    command.key = values.contains("key") ? std::optional(values["key"]) : std::nullopt;
    command.id = store::parse_public_id(values["id"]);
    command.name = values["file"];
    command.migration = {std::move(values["types"]), values["members"]};
    command.only_prints = values["print"] == "on";
    const auto number = [&values](std::string_view argument) { return parse_integer(values[argument]).value_or(0); };
    command.after = {values["after-path"], static_cast<int32_t>(number("after-partition")), number("after-backlog"),
                     number("after-due"), number("after-id")};
    command.continues = values.contains("after-key");
    command.after_key = values["after-key"];
    const int64_t version = values.contains("version") ? parse_integer(values["version"]).value_or(INT64_MAX) : -1;
    command.state = {values["type"], static_cast<int32_t>(version), std::move(values["value"])};
    command.schema = values["schema"];
    if (command.verb == Verb::put && (command.state.type.empty() || version < -1 || version > 1'000'000)) {
        return invalid("a type, and a version from 0 to 1000000 if there is one");
    }
    command.fields = split_at_commas(values["fields"]);
    const auto is_name = [](const std::string &name) { return name.size() <= 200 && printable(name) == name; };
    if (command.verb == Verb::ignore && (command.fields.empty() || !std::ranges::all_of(command.fields, is_name))) {
        return invalid("the names of fields, such as frozen or members.banned");
    }
    if (needed == "id" && !command.id && values["id"] != "all") {
        return invalid("the id of a message or \"all\", and not " + excerpt(values["id"]));
    }
    return with_tasks(std::move(command), values);
}

bool StateCommand::needs_local_user() const {
    constexpr Verb kHarmless[] = {Verb::retry, Verb::retry_tasks, Verb::pause, Verb::resume};
    return with_values || (!only_looks() && std::ranges::count(kHarmless, verb) == 0);
}

bool StateCommand::only_looks() const {
    constexpr Verb kLooking[] = {Verb::list,  Verb::export_, Verb::show,  Verb::messages, Verb::parked,
                                 Verb::paths, Verb::kinds,   Verb::tasks, Verb::changes};
    return std::ranges::count(kLooking, verb) > 0;
}

store::Change StateCommand::change(store::Millis now) const {
    constexpr std::pair<Verb, const char *> kWords[] = {{Verb::put, "put"},
                                                        {Verb::erase, "erase"},
                                                        {Verb::retry, "state retry"},
                                                        {Verb::discard, "state discard"},
                                                        {Verb::purge, "state purge"},
                                                        {Verb::fork, "state fork"},
                                                        {Verb::ignore, "state ignore "},
                                                        {Verb::retry_tasks, "tasks retry"},
                                                        {Verb::cancel_tasks, "tasks cancel"},
                                                        {Verb::pause, "tasks pause "},
                                                        {Verb::resume, "tasks resume "}};
    const auto found = std::ranges::find(kWords, verb, &std::pair<Verb, const char *>::first);
    return {who, found == std::end(kWords) ? "" : found->second + tasks.kind + joined(fields, " "), now};
}

static store::MessageQuery query_of_messages(const StateCommand &command) {
    return {.path = command.path,
            .key = command.key,
            .only_parked = command.verb == StateCommand::Verb::parked || command.tasks.status == "parked",
            .after = command.after,
            .most = command.tasks.most,
            .only_failing = command.tasks.status == "failing"};
}

// A lock of another session is not an error of the store. The caller repeats the command, so that no thread of a node
// waits.
Status StateCommand::run(store::Store &store, Result<std::string> &outcome) const {
    Status status = request(store, outcome);
    if (status.code() != Code::NOT_BEGUN) {
        return status;
    }
    outcome = Status(Code::NOT_BEGUN, status.message() + "; run the command again later");
    return {};
}

static Status ignore_fields(const StateCommand &command, store::Store &store, store::Millis now,
                            const std::string &done, Result<std::string> &outcome) {
    const auto describe = [&](bool is_known) -> Result<std::string> {
        if (!is_known) {
            return Status(Code::NOT_FOUND,
                          "no node has hosted " + excerpt(command.path) + "; `motet state paths` shows the paths");
        }
        return done;
    };
    return describe_in(outcome, store.admin().ignore(command.path, command.fields, command.change(now)), describe);
}

Status StateCommand::request(store::Store &store, Result<std::string> &outcome) const {
    const store::ActorId actor{path, key.value_or("")};
    const std::string done = json ? "{\"ok\":true}" : "";
    const auto answer = [&outcome](auto result, const auto &describe) {
        return describe_in(outcome, std::move(result), describe);
    };
    const auto page = [this](const auto &rows) { return page_of(*this, rows); };
    const auto count = [this](int64_t messages) { return count_of_messages(*this, messages); };
    const store::Millis now = (clock ? clock->now() : SystemClock().now()).wall / kMillisecond;
    switch (verb) {
    case Verb::paths:
        return answer(store.admin().list_paths({now, after.path}), page);
    case Verb::list:
    case Verb::export_:
        if (key) {
            return answer(store.queries().load({{}, {actor}}), [&](const auto &states) {
                if (!after.path.empty() || states.empty() || !states[0]) {
                    return std::string();
                }
                return page(std::vector<store::StoredState>{{actor, *states[0]}});
            });
        }
        return answer(store.queries().list_states({path, {after.path, after_key}}), page);
    case Verb::messages:
    case Verb::parked:
        return answer(with_spelling(store, store.admin().list_messages(query_of_messages(*this))), page);
    case Verb::show:
        return show_stored(*this, store, now, outcome);
    case Verb::changes:
        return answer(with_spelling(store, store.admin().list_changes(
                                               {path, key, after.id == 0 ? INT64_MAX : after.due, after.id})),
                      page);
    case Verb::put:
        return unless_rejected(put_state(*this, store, now, outcome), outcome);
    case Verb::erase:
        return unless_rejected(erase_key(*this, store, now, outcome), outcome);
    case Verb::finish:
        return unless_rejected(answer(store.admin().finish_edit(actor, now), name_of_unfinished), outcome);
    case Verb::retry:
        return answer(store.admin().retry({true, id}, change(now)), count);
    case Verb::discard:
        return answer(durable::discard_and_tell(store.admin(), {!id, id}, now, nonce, change(now)), count);
    case Verb::purge:
        return answer(durable::discard_and_tell(store.admin(), {.path = path}, now, nonce, change(now)), count);
    case Verb::fork:
        return answer(store.admin().fork(now, change(now)), [this](const store::Fork &forked) {
            return forked.host.empty() ? describe_fork(*this, forked) : store_in_use(forked.host);
        });
    case Verb::ignore:
        return ignore_fields(*this, store, now, done, outcome);
    case Verb::kinds:
    case Verb::tasks:
    case Verb::retry_tasks:
    case Verb::cancel_tasks:
    case Verb::pause:
    case Verb::resume:
        return request_about_tasks(*this, store, now, outcome);
    case Verb::backup:
    case Verb::migrate:
    case Verb::copy:
        break;
    }
    outcome = done;
    return verb == Verb::backup ? store.admin().backup(name) : Status();
}

static Status error_of_store(const store::Store &store, const Status &error) {
    return {error.code(), "the store " + store.name() + ": " + error.message()};
}

Result<std::string> StateCommand::run_on(store::Store &store) const {
    Result<std::string> outcome = std::string();
    const Status status = run(store, outcome);
    return status.ok() ? std::move(outcome) : error_of_store(store, status);
}

Result<std::string> StateCommand::run_at(const std::string &url, Nanos timeout) const {
    if (verb == Verb::migrate) {
        return outcome_of_migration(*this, url, timeout);
    }
    if (verb == Verb::copy) {
        Result<store::Copied> copied = store::copy_to_postgres(url, target, timeout);
        return copied.ok() ? outcome_of_copy(*this, copied.value()) : std::move(copied.status());
    }
    Result<std::unique_ptr<store::Store>> made = store::make_store(url, timeout);
    if (!made.ok()) {
        return std::move(made.status());
    }
    store::Store &store = *made.value();
    const Result<std::string> opened = store.open("");
    return opened.ok() ? run_on(store) : error_of_store(store, opened.status());
}

}  // namespace motet
