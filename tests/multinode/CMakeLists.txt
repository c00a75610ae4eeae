# Real processes in network namespaces, with networks that fail. They need root.
add_executable(multinode_node node.c)
target_link_libraries(multinode_node PRIVATE motet motet_warnings motet_msgpack_c Threads::Threads)
add_test(NAME multinode COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/network_test.py ${PROJECT_BINARY_DIR})
set_tests_properties(multinode PROPERTIES TIMEOUT 600 RUN_SERIAL ON LABELS network)
if(MOTET_BINDINGS AND NOT MOTET_SANITIZE)
    foreach(test table large)
        add_test(NAME multinode/${test} COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${test}_test.py ${PROJECT_BINARY_DIR})
        set_tests_properties(multinode/${test} PROPERTIES TIMEOUT 1200 RUN_SERIAL ON LABELS network)
    endforeach()
    foreach(test faults fence)
        add_test(NAME multinode/linearizable/${test}
            COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/linearizable_test.py ${PROJECT_BINARY_DIR} ${test})
        set_tests_properties(multinode/linearizable/${test} PROPERTIES TIMEOUT 900 RUN_SERIAL ON LABELS network)
    endforeach()
endif()
# Seventy nodes at once: too many for two processors when a sanitizer slows them down.
if(NOT MOTET_SANITIZE)
    add_test(NAME multinode/cluster
        COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/cluster_test.py ${PROJECT_BINARY_DIR})
    set_tests_properties(multinode/cluster PROPERTIES TIMEOUT 600 RUN_SERIAL ON LABELS network)
endif()
