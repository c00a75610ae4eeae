# Peers that send what no node would, to a node in a process of its own.
add_executable(hostile_node node.c)
target_link_libraries(hostile_node PRIVATE motet motet_warnings)

function(add_hostile_test name)
    add_test(NAME hostile/${name}
        COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py ${PROJECT_BINARY_DIR} ${ARGN})
    set_tests_properties(hostile/${name} PROPERTIES TIMEOUT 600 COST 30 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
endfunction()

# The sanitizers take memory of their own, which the limits would count.
set(sessions 1500)
if(NOT MOTET_SANITIZE)
    set(sessions 5000)
    add_hostile_test(limits)
    add_hostile_test(ports)
    add_hostile_test(rights)
endif()
if(NOT MOTET_SANITIZE STREQUAL "thread")
    add_hostile_test(contracts)
    add_hostile_test(fuzz 1 ${sessions})
    add_hostile_test(unix)
    add_hostile_test(versions)
    add_hostile_test(waits)
endif()
if(NOT MOTET_SANITIZE)
    set_tests_properties(hostile/limits hostile/fuzz hostile/rights PROPERTIES LABELS extended)
endif()
