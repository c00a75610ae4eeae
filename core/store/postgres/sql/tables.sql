-- The statements that create the public tables. core/store/definitions.cpp puts a name in the place of @table, and makes
-- the function motet.definition_of() of them. It needs that they have no single quote.

-- name: create_state_table()
CREATE TABLE IF NOT EXISTS motet.@table (key text COLLATE "C", value jsonb, PRIMARY KEY (key))
WITH (toast_tuple_target = 8160, vacuum_truncate = off, fillfactor = 70);

-- name: create_list_table()
CREATE TABLE IF NOT EXISTS motet.@table (key text COLLATE "C", id bigint, value jsonb, data bytea, PRIMARY KEY (key, id))
WITH (toast_tuple_target = 8160, vacuum_truncate = off, fillfactor = 100);

-- name: create_map_table()
CREATE TABLE IF NOT EXISTS motet.@table (key text COLLATE "C", id text COLLATE "C", value jsonb, data bytea, PRIMARY KEY (key, id))
WITH (toast_tuple_target = 8160, vacuum_truncate = off, fillfactor = 70);
