// The tables, procedures and requests of the PostgreSQL store about tasks. tasks.h describes what they do.
// Knows: SQL. Must never know: claims.
#pragma once

#include "core/store/postgres/postgres_connection.h"
#include "core/store/store.h"

namespace motet::store {

// Returns format 8, with the placeholders of postgres_schema.cpp. earlier: the SQL of all formats before it.
std::string pg_tasks_migration(std::string_view earlier);

// The parameters that motet.commit_tasks_and_rows() has beside those of motet.commit_rows().
struct PgTaskChanges {
    explicit PgTaskChanges(const Batch &batch);

    PgArray changes, origins;
};

Status pg_exchange_tasks(PostgresConnection &connection, const TaskExchange &request, ExchangedTasks &result);
Status pg_survey_tasks(PostgresConnection &connection, Millis now, Survey &survey);

}  // namespace motet::store
