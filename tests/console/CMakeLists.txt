# Faults of actors, staged in each language.
add_executable(incidents_cpp cpp/incidents.cpp)
target_compile_options(incidents_cpp PRIVATE -O0)
target_link_libraries(incidents_cpp PRIVATE motet_cpp motet_warnings)
if(MOTET_BINDINGS)
    foreach(language cpp python java go)
        add_test(NAME console/incidents/${language}
            COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/incidents_test.py ${PROJECT_BINARY_DIR} ${language})
        set_tests_properties(console/incidents/${language} PROPERTIES TIMEOUT 600 COST 60 LABELS extended)
    endforeach()

    set(outages ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/outages_test.py ${PROJECT_BINARY_DIR})
    add_test(NAME console/outages COMMAND ${outages} Outages)
    add_test(NAME postgres/console COMMAND ${outages} Postgresql)
    set_tests_properties(console/outages PROPERTIES TIMEOUT 600 COST 60 LABELS extended)
    set_tests_properties(postgres/console PROPERTIES TIMEOUT 600 LABELS postgres)

    set(stored_work ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/stored_work_test.py ${PROJECT_BINARY_DIR})
    add_test(NAME console/stored-work COMMAND ${stored_work} Sqlite)
    add_test(NAME postgres/stored-work COMMAND ${stored_work} Postgresql)
    set_tests_properties(console/stored-work PROPERTIES TIMEOUT 900 COST 250 LABELS extended)
    set_tests_properties(postgres/stored-work PROPERTIES TIMEOUT 900 COST 350 LABELS postgres)
endif()
