// Both stores give their columns the same names. So these functions read a row of either one: a PgRow, or the Rows of a
// SqliteFile. Knows: the names of columns. Must never know: statements.
#pragma once

#include <string>
#include <utility>

#include "core/store/keys.h"
#include "core/store/row_rules.h"
#include "core/store/store.h"
#include "core/store/stored_error.h"

namespace motet::store {

// own: has the path and the partition.
Claim claim_in(const auto &row, const Claim &own) {
    return {own.path,          own.partition,        row.small("count"),      row.number("owner"),
            row.bytes("node"), row.small("cluster"), row.flag("is_suspended")};
}

State state_in(const auto &row) { return {row.bytes("type"), row.small("version"), row.bytes("data")}; }

// Leaves out what only a parked message can have.
Message live_message_in(const auto &row, std::string path) {
    return {.actor = {std::move(path), row.bytes("key")},
            .count = row.small("count"),
            .id = row.number("id"),
            .due = row.number("due"),
            .name = row.bytes("name"),
            .is_of_task = row.flag("is_of_task"),
            .schedule = row.bytes("schedule"),
            .attempts = row.small("attempts"),
            .error = row.bytes("error"),
            .awaits_release = awaits_release(row.bytes("error")),
            .type = row.bytes("type"),
            .data = row.bytes("data"),
            .trace = row.bytes("trace"),
            .origin = row.bytes("origin"),
            .sender = {row.bytes("sender_path"), row.bytes("sender_key")},
            .line = row.number("line"),
            .nonce = row.number("nonce"),
            .stored = row.number("stored"),
            .starts = row.small("starts"),
            .is_alone = row.flag("is_alone")};
}

StoredMessage message_in(const auto &row) {
    Message message = live_message_in(row, row.bytes("path"));
    message.is_discarded = row.flag("is_discarded");
    MessageId id{message.actor.path, row.small("part"), row.number("backlog"), message.due,
                 message.id,         message.line,      message.nonce};
    return {std::move(id), std::move(message)};
}

Change change_in(const auto &row) {
    return {row.bytes("author"),
            row.bytes("what"),
            row.number("made"),
            {row.bytes("path"), row.bytes("key")},
            row.number("number")};
}

Receipt receipt_in(const auto &row) {
    return {.expires = row.number("expires"),
            .digest = row.number("digest"),
            .client = row.number("client"),
            .type = row.bytes("type"),
            .data = row.bytes("data"),
            .is_awaited = row.flag("is_awaited")};
}

Takeover::Line line_in(const auto &row, size_t claim) {
    return {claim, row.bytes("key"), row.number("line"), row.number("count"), row.flag("is_failing")};
}

// Reads the columns that all statements about a task have.
Task head_of_task_in(const auto &row, ActorId actor) {
    return {.path = std::move(actor.path),
            .key = std::move(actor.key),
            .name = row.bytes("name"),
            .kind = row.bytes("kind"),
            .serial = row.number("serial"),
            .started = row.number("started"),
            .due = row.number("due"),
            .type = row.bytes("type"),
            .node = row.bytes("node"),
            .attempts = row.small("attempts"),
            .error = row.bytes("error")};
}

// Leaves out the data.
Task task_in(const auto &row) {
    Task task = head_of_task_in(row, {row.bytes("path"), row.bytes("key")});
    task.count = row.small("count");
    task.trace = row.bytes("trace");
    task.terms = row.bytes("terms");
    task.deadline = row.number("deadline");
    task.on_failure = row.bytes("on_failure");
    task.run = row.number("run");
    task.runs = row.small("runs");
    task.crashes = row.small("crashes");
    task.failures = row.small("failures");
    task.group_id = row.number("group_id");
    return task;
}

KeyView::Task viewed_task_in(const auto &row, const ActorId &actor) {
    Task task = head_of_task_in(row, actor);
    task.data = row.bytes("data");
    task.terms = row.bytes("terms");
    return {std::move(task), row.bytes("state") == "parked", row.number("data_size")};
}

ListedTask listed_task_in(const auto &row) {
    Task task = head_of_task_in(row, {row.bytes("path"), row.bytes("key")});
    task.data = row.bytes("data");
    task.group = row.bytes("group_name");
    task.crashes = row.small("crashes");
    return {std::move(task), row.bytes("status")};
}

TaskHost task_host_in(const auto &row) {
    return {row.bytes("node"), row.bytes("kind"), row.flag("lasts"), row.flag("is_failing")};
}

TasksOfKind tasks_of_kind_in(const auto &row) {
    return {
        .kind = row.bytes("kind"),
        .waiting = row.number("waiting"),
        .running = row.number("running"),
        .since = row.number("since"),
        .failing = row.number("failing"),
        .failing_since = row.number("failing_since"),
        .error = row.bytes("error"),
        .has_host = row.flag("has_host"),
        .oldest = {row.bytes("oldest_path"), row.bytes("oldest_key")},
        .failed = {row.bytes("failed_path"), row.bytes("failed_key"), row.small("failures"), row.bytes("failed_name")},
        .delayed = row.number("delayed"),
        .parked = row.number("parked"),
        .is_paused = row.flag("is_paused"),
        .return_reason = row.bytes("return_reason")};
}

Table table_in(const auto &row, const std::string &path) {
    return {path, row.bytes("collection"), row.bytes("name"), kind_named(row.bytes("kind"))};
}

template <typename Row> RecordedSchema recorded_schema_in(const Row &row) {
    return {row.bytes("class"), row.bytes("fingerprint"), row.flag("is_hosted"), row.bytes("json")};
}

template <typename Row> InboxRows inbox_rows_in(const Row &row) {
    return {row.bytes("entity"), row.flag("background"), row.number("first_id"), row.number("count")};
}

}  // namespace motet::store
