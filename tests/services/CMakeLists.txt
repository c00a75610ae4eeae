# Motet in real web frameworks, with the SDKs of OpenTelemetry. `scripts/lib/setup services` provides Jaeger.
add_test(NAME services/frameworks COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/services_test.py ${PROJECT_BINARY_DIR})
add_test(NAME services/trace COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/trace_test.py ${PROJECT_BINARY_DIR})
add_test(NAME services/motetotel COMMAND go -C ${PROJECT_SOURCE_DIR}/bindings/go/motetotel test -count=1 .)
set(environment PKG_CONFIG_PATH=${PROJECT_BINARY_DIR}/pkgconfig "CGO_LDFLAGS=-g -O2 -Wl,-rpath,${PROJECT_BINARY_DIR}/lib"
    CGO_ENABLED=1 CC=cc GOTOOLCHAIN=local)
set_tests_properties(services/frameworks services/trace services/motetotel PROPERTIES
    LABELS services ENVIRONMENT "${environment}" TIMEOUT 600 RUN_SERIAL ON)
