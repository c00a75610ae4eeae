# The tests of the Go package, against the library in the build tree. The package itself needs no build: Go's own tool builds
# it as a part of each program.
find_program(GO go)
# Go's cache does not know what pkg-config says, but it knows CGO_LDFLAGS: with the path in it each build tree is told apart.
set(go_environment PKG_CONFIG_PATH=${PROJECT_BINARY_DIR}/pkgconfig
    "CGO_LDFLAGS=-g -O2 -Wl,-rpath,${PROJECT_BINARY_DIR}/lib")

# Fills Go's cache. Otherwise tests that start together each compile the package, and the demo could not do it beside Maven. The cache
# knows the C compiler too, and those do not see the one that the preset names.
if(MOTET_TESTS)
    find_program(GO go REQUIRED)
    set(all ALL)
endif()
add_custom_target(motet_go ${all} COMMAND ${CMAKE_COMMAND} -E env --unset=CC --unset=CXX ${go_environment} ${GO} build .
    WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR} VERBATIM)
add_dependencies(motet_go motet)
if(NOT MOTET_TESTS)
    return()
endif()

function(add_go_test name)
    add_test(NAME go/${name} COMMAND ${ARGN} WORKING_DIRECTORY ${CMAKE_CURRENT_SOURCE_DIR})
    set_tests_properties(go/${name} PROPERTIES ENVIRONMENT "${go_environment}" TIMEOUT 600)
endfunction()

add_go_test(vet ${GO} vet ./...)
add_go_test(package ${GO} test -count=1 ./...)
add_go_test(race env GOEXPERIMENT=cgocheck2 ${GO} test -count=1 -race ./...)  # with the strict check of what Go hands to C
set_tests_properties(go/race PROPERTIES LABELS extended)
set_tests_properties(go/package go/race go/vet PROPERTIES COST 200)
set_tests_properties(go/vet PROPERTIES DEPENDS go/package)  # both need the compiled tests, and the second finds them in the cache

# The bridge to OpenTelemetry is a module of its own, so the pattern ./... above leaves it out.
add_go_test(vet/motetotel ${GO} -C motetotel vet ./...)
set_tests_properties(go/vet/motetotel PROPERTIES LABELS extended)  # it compiles OpenTelemetry first

# Rows through real drivers. The tag makes the driver use the SQLite of the system, as the library does.
set(drivers ${GO} -C ${PROJECT_SOURCE_DIR}/tests/durable/go test -count=1 -tags libsqlite3 .)
add_go_test(rows/sqlite env --unset=POSTGRES_URL ${drivers})
add_go_test(rows/postgres ${PROJECT_SOURCE_DIR}/tests/durable/postgres.py ${drivers})
add_go_test(marketplace ${MOTET_PYTHON} -B ${PROJECT_SOURCE_DIR}/tests/docs/marketplace_test.py ${GO})
set_tests_properties(go/rows/sqlite go/marketplace PROPERTIES LABELS extended)  # they compile the drivers first
set_tests_properties(go/rows/postgres PROPERTIES LABELS postgres)

# What is committed is what SWIG makes of the headers.
add_go_test(generated ${PROJECT_SOURCE_DIR}/scripts/generate go --check)
