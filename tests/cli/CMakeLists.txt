# The program motet, with real nodes.
if(NOT MOTET_SANITIZE)
    add_test(NAME cli COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/cli_test.py $<TARGET_FILE:motet-command>)
    add_test(NAME cli/console COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/console_test.py $<TARGET_FILE:motet-command>)
    set_tests_properties(cli cli/console PROPERTIES TIMEOUT 600 COST 60)
endif()
if(MOTET_BINDINGS)
    add_test(NAME cli/ask COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/ask_test.py ${PROJECT_BINARY_DIR})
    foreach(language cpp go java python)
        add_test(NAME cli/generate/${language}
            COMMAND /usr/bin/python3 -B ${CMAKE_CURRENT_SOURCE_DIR}/generate_test.py ${PROJECT_BINARY_DIR} ${language})
    endforeach()
    set_tests_properties(cli/generate/cpp cli/generate/go cli/generate/java PROPERTIES TIMEOUT 600 COST 30 LABELS extended)
endif()
