# The metrics of real nodes, and the files of examples/operations/monitoring in a real Prometheus, which `scripts/lib/setup services` unpacks.
add_test(NAME metrics COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/metrics_test.py)
add_test(NAME services/prometheus COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/prometheus_test.py)
set_tests_properties(metrics services/prometheus PROPERTIES TIMEOUT 600 ENVIRONMENT PYTHONPATH=${PROJECT_BINARY_DIR}/python)
set_tests_properties(services/prometheus PROPERTIES
    LABELS services ENVIRONMENT_MODIFICATION PATH=path_list_prepend:${PROJECT_SOURCE_DIR}/build/tools/usr/bin)

# The store of durable actors, as operators see it.
set(state_test ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/../cli/state_test.py $<TARGET_FILE:motet-command>)
add_test(NAME cli/state COMMAND ${state_test} Sqlite)
add_test(NAME postgres/state COMMAND ${state_test} Postgresql)
set(keys_test ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/../cli/keys_test.py $<TARGET_FILE:motet-command>)
add_test(NAME cli/keys COMMAND ${keys_test} Sqlite Copy)
add_test(NAME postgres/keys COMMAND ${keys_test} Postgresql Large)
add_test(NAME postgres/logins COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/../cli/logins_test.py $<TARGET_FILE:motet-command>)
set_tests_properties(cli/keys PROPERTIES LABELS extended)
set_tests_properties(postgres/keys postgres/logins PROPERTIES LABELS postgres)
set_tests_properties(cli/state postgres/state cli/keys postgres/keys postgres/logins PROPERTIES TIMEOUT 600 COST 30 ENVIRONMENT PYTHONPATH=${PROJECT_BINARY_DIR}/python)
set_tests_properties(postgres/state PROPERTIES LABELS postgres)
