// Both stores give their columns the same names. So these functions read a row of either one: a PgRow, or the Rows of a
// SqliteFile. Knows: the names of columns. Must never know: statements.
#pragma once

#include <string>
#include <utility>

#include "core/store/keys.h"
#include "core/store/row_rules.h"
#include "core/store/store.h"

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
            .type = row.bytes("type"),
            .data = row.bytes("data"),
            .trace = row.bytes("trace"),
            .origin = row.bytes("origin"),
            .sender = {row.bytes("sender_path"), row.bytes("sender_key")},
            .nonce = row.number("nonce"),
            .stored = row.number("stored"),
            .starts = row.small("starts"),
            .is_alone = row.flag("is_alone")};
}

StoredMessage message_in(const auto &row) {
    Message message = live_message_in(row, row.bytes("path"));
    message.is_final = row.flag("is_final");
    message.is_discarded = row.flag("is_discarded");
    MessageId id{message.actor.path, row.small("part"), row.number("backlog"), message.due, message.id};
    return {std::move(id), std::move(message)};
}

Receipt receipt_in(const auto &row) {
    return {.expires = row.number("expires"),
            .digest = row.number("digest"),
            .client = row.number("client"),
            .type = row.bytes("type"),
            .data = row.bytes("data"),
            .is_awaited = row.flag("is_awaited")};
}

// The row is from before a node has taken the task, so it lacks this run.
Task taken_task_in(const auto &row) {
    return {.path = row.bytes("path"),
            .key = row.bytes("key"),
            .count = row.small("count"),
            .name = row.bytes("name"),
            .kind = row.bytes("kind"),
            .serial = row.number("serial"),
            .started = row.number("started"),
            .due = row.number("due"),
            .type = row.bytes("type"),
            .data = row.bytes("data"),
            .trace = row.bytes("trace"),
            .terms = row.bytes("terms"),
            .runs = row.small("runs") + 1,
            .attempts = row.small("attempts"),
            .crashes = row.small("crashes"),
            .error = row.bytes("error")};
}

KeyView::Task viewed_task_in(const auto &row, const ActorId &actor) {
    return {{.path = actor.path,
             .key = actor.key,
             .name = row.bytes("name"),
             .kind = row.bytes("kind"),
             .started = row.number("started"),
             .due = row.number("due"),
             .type = row.bytes("type"),
             .terms = row.bytes("terms"),
             .attempts = row.small("attempts"),
             .error = row.bytes("error")},
            row.bytes("node"),
            row.bytes("state") == "paused"};
}

TaskHost task_host_in(const auto &row) {
    return {row.bytes("node"), row.bytes("kind"), row.flag("lasts"), row.flag("is_failing")};
}

// Leaves out the examples.
TasksOfKind tasks_of_kind_in(const auto &row) {
    return {.kind = row.bytes("kind"),
            .waiting = row.number("waiting"),
            .running = row.number("running"),
            .since = row.number("since"),
            .failing = row.number("failing"),
            .failing_since = row.number("failing_since"),
            .has_host = row.flag("has_host")};
}

Table table_in(const auto &row, const std::string &path) {
    return {path, row.bytes("collection"), row.bytes("name"), kind_named(row.bytes("kind"))};
}

}  // namespace motet::store
