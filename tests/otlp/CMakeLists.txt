# Spans and metrics that are sent to a collector.
if(MOTET_BINDINGS)
    add_test(NAME otlp COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/otlp_test.py)
    set_tests_properties(otlp PROPERTIES TIMEOUT 600 COST 20 ENVIRONMENT "PYTHONPATH=${PROJECT_BINARY_DIR}/python;PYTHONDONTWRITEBYTECODE=1")
endif()
