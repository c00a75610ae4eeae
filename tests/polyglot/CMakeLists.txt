# The C and C++ peers of the polyglot test. The C one stands on what the C examples share.
add_compile_options(-O0)
set(shared ${PROJECT_SOURCE_DIR}/examples/actors/cluster/c)
add_executable(peer_c c/peer.c c/payload.c ${shared}/program.c)
target_include_directories(peer_c PRIVATE ${shared})
target_link_libraries(peer_c PRIVATE motet motet_warnings motet_msgpack_c)
add_executable(peer_cpp cpp/peer.cpp)
target_link_libraries(peer_cpp PRIVATE motet_cpp motet_warnings)

if(MOTET_BINDINGS)
    add_test(NAME examples/cluster COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/cluster_example_test.py ${PROJECT_BINARY_DIR})
    set_tests_properties(examples/cluster PROPERTIES TIMEOUT 600 COST 20 LABELS extended)
endif()

# Entity classes with methods.
add_executable(methods_c methods/peer.c ${shared}/program.c)
target_include_directories(methods_c PRIVATE ${shared})
target_link_libraries(methods_c PRIVATE motet motet_warnings)
add_executable(methods_cpp methods/peer.cpp)
target_link_libraries(methods_cpp PRIVATE motet_cpp motet_warnings)
if(MOTET_BINDINGS)
    foreach(mode ring pairs)
        add_test(NAME polyglot/methods/${mode}
            COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/methods_test.py ${PROJECT_BINARY_DIR} ${mode})
        set_tests_properties(polyglot/methods/${mode} PROPERTIES TIMEOUT 600 COST 30)
    endforeach()
    set_tests_properties(polyglot/methods/pairs PROPERTIES LABELS extended)
endif()

# Generated values, through each pair of languages.
add_executable(values_c values/box.c ${shared}/program.c)
target_include_directories(values_c PRIVATE ${shared})
target_link_libraries(values_c PRIVATE motet motet_warnings)
add_executable(values_cpp values/box.cpp)
target_link_libraries(values_cpp PRIVATE motet_cpp motet_warnings)
if(MOTET_BINDINGS)
    set(values ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/values_test.py ${PROJECT_BINARY_DIR})
    add_test(NAME polyglot/values/few COMMAND ${values} 0 12)
    add_test(NAME polyglot/values/many COMMAND ${values} 12 500 odd)
    set_tests_properties(polyglot/values/few polyglot/values/many PROPERTIES TIMEOUT 600 COST 20)
    set_tests_properties(polyglot/values/many PROPERTIES LABELS extended)
endif()

# Two releases of a class: each kind of change in the kit, and a rolling update of real processes.
if(MOTET_BINDINGS)
    add_test(NAME durable/releases COMMAND ${MOTET_PYTHON} -B ${PROJECT_SOURCE_DIR}/tests/durable/releases_test.py ${PROJECT_BINARY_DIR})
    add_test(NAME durable/updates COMMAND ${MOTET_PYTHON} -B ${PROJECT_SOURCE_DIR}/tests/durable/updates_test.py ${PROJECT_BINARY_DIR})
    set(releases ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/releases_test.py ${PROJECT_BINARY_DIR})
    add_test(NAME polyglot/releases/sqlite COMMAND ${releases})
    add_test(NAME polyglot/releases/postgres COMMAND ${PROJECT_SOURCE_DIR}/tests/durable/postgres.py ${releases})
    set_tests_properties(durable/releases durable/updates polyglot/releases/sqlite polyglot/releases/postgres
        PROPERTIES TIMEOUT 900 COST 20)
    set_tests_properties(polyglot/releases/sqlite PROPERTIES LABELS extended)
    set_tests_properties(polyglot/releases/postgres PROPERTIES LABELS postgres)
endif()

# Streams, limits and the close in pools.
if(MOTET_BINDINGS)
    add_test(NAME polyglot/pools COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/pools_test.py ${PROJECT_BINARY_DIR})
    set_tests_properties(polyglot/pools PROPERTIES TIMEOUT 600 COST 20)
endif()

# A rolling update over three releases.
if(MOTET_BINDINGS)
    add_test(NAME polyglot/rolling COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/rolling_test.py ${PROJECT_BINARY_DIR})
    set_tests_properties(polyglot/rolling PROPERTIES TIMEOUT 600 COST 60 LABELS extended)
endif()

# Large messages on all paths.
add_executable(sizes_c c/sizes.c ${shared}/program.c)
target_include_directories(sizes_c PRIVATE ${shared})
target_link_libraries(sizes_c PRIVATE motet motet_warnings)
add_executable(sizes_cpp cpp/sizes.cpp)
target_link_libraries(sizes_cpp PRIVATE motet_cpp motet_warnings)
if(MOTET_BINDINGS)
    foreach(language c cpp python java go)
        add_test(NAME polyglot/sizes/${language}
            COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/sizes_test.py ${PROJECT_BINARY_DIR} ${language})
        # Each takes up to 2 GB of memory.
        set_tests_properties(polyglot/sizes/${language} PROPERTIES TIMEOUT 600 COST 100 RESOURCE_LOCK large_messages LABELS extended)
    endforeach()
endif()

# Failovers, also behind connection poolers; old stores, copies, maintenance, and what users add to the tables.
if(MOTET_BINDINGS)
    foreach(name poolers failover age copies maintenance neighbors queue indexes rewrites)
        add_test(NAME durable/${name} COMMAND ${MOTET_PYTHON} ${PROJECT_SOURCE_DIR}/tests/durable/${name}_test.py ${PROJECT_BINARY_DIR})
        set_tests_properties(durable/${name} PROPERTIES LABELS postgres TIMEOUT 1200)
    endforeach()
endif()
