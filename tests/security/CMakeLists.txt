# What operators do: the keys, and the commands and settings of docs/security.md.
add_executable(security_start start.c)
target_link_libraries(security_start PRIVATE motet motet_warnings)
if(NOT MOTET_SANITIZE)
    add_test(NAME security COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/security_test.py
        $<TARGET_FILE:security_start> $<TARGET_FILE:motet-command>)
    set_tests_properties(security PROPERTIES TIMEOUT 600 COST 30)
endif()
if(MOTET_BINDINGS)
    add_test(NAME security/rotation COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/rotation_test.py)
    set_tests_properties(security/rotation PROPERTIES TIMEOUT 600 LABELS extended ENVIRONMENT PYTHONPATH=${PROJECT_BINARY_DIR}/python)
    add_test(NAME security/review COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/review_test.py)
    set_tests_properties(security/review PROPERTIES TIMEOUT 600 LABELS postgres ENVIRONMENT PYTHONPATH=${PROJECT_BINARY_DIR}/python)
endif()
