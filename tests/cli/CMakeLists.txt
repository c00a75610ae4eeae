# The program motet, with real nodes.
if(NOT MOTET_SANITIZE)
    add_test(NAME cli COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/cli_test.py $<TARGET_FILE:motet-command>)
    add_test(NAME cli/console COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/console_test.py $<TARGET_FILE:motet-command>)
    set_tests_properties(cli cli/console PROPERTIES TIMEOUT 600 COST 60)
endif()
