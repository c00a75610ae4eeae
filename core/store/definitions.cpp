#include "core/store/definitions.h"

#include "core/store/postgres/sql.h"
#include "core/store/row_rules.h"
#include "core/store/sqlite/sql.h"

namespace motet::store {

namespace {

// The name of a table needs no quotes, because it begins with rows_ and has only small letters, digits and _.
std::string with_table_name(std::string statement, const Table &table) {
    constexpr std::string_view kPlace = "@table";
    return statement.replace(statement.find(kPlace), kPlace.size(), table.name);
}

const char *postgres_template_of(Table::Kind kind) {
    return kind == Table::Kind::state  ? postgres_sql::create_state_table
           : kind == Table::Kind::list ? postgres_sql::create_list_table
                                       : postgres_sql::create_map_table;
}

}  // namespace

std::string sqlite_definition_of(const Table &table) {
    return with_table_name(table.kind == Table::Kind::state  ? sqlite_sql::create_state_table
                           : table.kind == Table::Kind::list ? sqlite_sql::create_list_table
                                                             : sqlite_sql::create_map_table,
                           table);
}

std::string postgres_definitions() {
    std::string cases;
    for (const Table::Kind kind : {Table::Kind::state, Table::Kind::list, Table::Kind::map}) {
        cases += " WHEN '" + std::string(name_of(kind)) + "' THEN '" + postgres_template_of(kind) + "'";
    }
    return "CREATE FUNCTION motet.definition_of(name text, kind text) RETURNS text STABLE RETURN replace(CASE kind" +
           cases + " END, '@table', quote_ident(name));\n";
}

Result<std::string> script_of_tables(const std::string &url, std::span<const TableRef> tables) {
    const bool is_postgres = url.starts_with("postgresql:") || url.starts_with("postgres:");
    if (!is_postgres && !url.starts_with("sqlite:")) {
        return Status(Code::BAD_VALUE, "the URL of the store must begin with sqlite: or postgresql:");
    }
    std::string script = is_postgres ? "CREATE SCHEMA IF NOT EXISTS motet;\n" : "";
    for (const TableRef &table : tables) {
        script +=
            is_postgres ? with_table_name(postgres_template_of(table->kind), *table) : sqlite_definition_of(*table);
        script += ";\n";
    }
    return script;
}

}  // namespace motet::store
