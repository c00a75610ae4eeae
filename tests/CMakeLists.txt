find_package(GTest REQUIRED)

# A test without a label belongs to the gate. A label names its suite of scripts/test, such as extended or postgres.
#
# A test that takes long has a COST, so that it starts early and short ones fill the end of a run. Only the order of the numbers matters.

add_compile_options(-fmacro-prefix-map=${PROJECT_SOURCE_DIR}/=)  # so that other clones can use the compiler's cache
if(NOT MOTET_SANITIZE)
    add_compile_options(-g0)  # a failed test names its line itself, and tables of lines cost 7 % of the time to compile it
endif()

# Otherwise the linker reads all libraries behind libmotet for each of some sixty programs. The link of libmotet has checked them.
add_link_options(LINKER:--allow-shlib-undefined)

# CTest passes these options to every test. A process ends at its first race, because the thread sanitizer would otherwise only change
# its exit code, which a test that kills its nodes never sees.
if(MOTET_SANITIZE STREQUAL "thread")
    file(CONFIGURE OUTPUT tsan.cmake @ONLY
        CONTENT [[set(ENV{TSAN_OPTIONS} "halt_on_error=1 suppressions=@CMAKE_CURRENT_SOURCE_DIR@/tsan.suppressions $ENV{TSAN_OPTIONS}")]])
    set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/tsan.cmake)
endif()

# add_google_tests(TARGET [PROPERTY VALUE ...]): each test of the program becomes one of CTest, after the build.
function(add_google_tests target)
    set(list ${CMAKE_CURRENT_BINARY_DIR}/${target}.cmake)
    add_custom_command(TARGET ${target} POST_BUILD BYPRODUCTS ${list} VERBATIM
        COMMAND ${PROJECT_SOURCE_DIR}/tests/list_tests.py $<TARGET_FILE:${target}> ${list} ${ARGN})
    file(CONFIGURE OUTPUT ${list}.include CONTENT "include(\"${list}\" OPTIONAL RESULT_VARIABLE found)
if(NOT found)
    add_test(${target}_is_not_built ${target}_is_not_built)
endif()
" @ONLY)
    set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${list}.include)
endfunction()

# link_first(TARGET LIBRARY ...): of the copies of a template or inline function, the linker keeps the first. With the libraries
# before the objects of an unoptimized test, that is the optimized copy. Otherwise the simulations take more than twice as long.
function(link_first target)
    list(TRANSFORM ARGN REPLACE ".+" "$<TARGET_FILE:\\0>" OUTPUT_VARIABLE files)
    list(JOIN files "," files)
    target_link_options(${target} PRIVATE "LINKER:--whole-archive,${files},--no-whole-archive")
endfunction()

# Counts the allocations of a program.
add_library(test_allocations OBJECT allocations.cpp)
target_include_directories(test_allocations PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(test_allocations PRIVATE motet_warnings)

# The thread sanitizer checks only tests with threads. Simulations, decoders and pure state machines are not built with it.
set(single_threaded ON)
set(without_threads base/config/ remote/detect/ local/message/ cluster/membership/ cluster/state/ durable/follow/ sharding/
    "cluster/downing/(downing|resolver)_" "features/contract/(exchange|soundness|verdict)_"
    "features/map/(counters|crdts|entries|last_changes|quorums|replica)_")
if(MOTET_SANITIZE STREQUAL "thread")
    set(single_threaded OFF)
endif()

# Each folder of tests/unit is one program, which runs in the root of the repository. Tests do little work themselves, so they are
# built without optimization.
function(add_unit_tests target)
    add_executable(${target} ${ARGN})
    motet_unity(${target})
    target_link_libraries(${target} PRIVATE motet_core motet_warnings motet_msgpack GTest::gtest_main)
    target_compile_options(${target} PRIVATE -O0)
    link_first(${target} motet_core)
endfunction()
foreach(module base local remote cluster features durable sharding node capi)
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/${module}/*.cpp)
    if(NOT single_threaded)
        list(JOIN without_threads "|" left_out)
        list(FILTER sources EXCLUDE REGEX "/unit/(${left_out})")
    endif()
    add_unit_tests(test_${module} ${sources})
    add_google_tests(test_${module})
endforeach()
target_link_libraries(test_capi PRIVATE motet_capi test_allocations)
target_link_options(test_capi PRIVATE -Wl,--wrap=_ZN5motet14allocate_blockEm -Wl,--wrap=_ZN5motet22allocate_counted_blockEm)

# The stores of durable actors. The gate has their contract and the table of members on PostgreSQL too; those tests share
# one server.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/store/*.cpp)
add_unit_tests(test_store ${sources})
target_link_libraries(test_store PRIVATE PkgConfig::sqlite3 motet_libpq pq)
target_include_directories(test_store PRIVATE ${PROJECT_BINARY_DIR}/core/generated)  # for single statements of the SQL files
add_test(NAME unit/store COMMAND test_store --gtest_filter=-*Postgres*)
set(on_postgres ${CMAKE_CURRENT_SOURCE_DIR}/durable/postgres.py $<TARGET_FILE:test_store>)
add_test(NAME unit/store/postgres COMMAND ${on_postgres} --gtest_filter=StoreContract.*Postgres*:PostgresMembers.*)
add_test(NAME unit/store/postgres/features
    COMMAND ${on_postgres} --gtest_filter=*Postgres*:-StoreContract.*:PostgresMembers.*:PostgresFaults.*:More/*)
add_test(NAME unit/store/postgres/faults COMMAND ${on_postgres} --gtest_filter=PostgresFaults.*)
add_test(NAME unit/store/postgres/agreement COMMAND ${on_postgres} --gtest_filter=More/*)
set_tests_properties(unit/store unit/store/postgres PROPERTIES COST 60)
set_tests_properties(unit/store/postgres/features unit/store/postgres/faults unit/store/postgres/agreement PROPERTIES LABELS postgres)
foreach(pooler pgbouncer pgpool)
    add_test(NAME unit/store/${pooler} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/durable/postgres.py --${pooler}
        $<TARGET_FILE:test_store> --gtest_filter=Store*/Postgres)
    set_tests_properties(unit/store/${pooler} PROPERTIES LABELS postgres)
endforeach()

# These two read the whole engine with clang, which takes minutes on all processors. They run with the thread sanitizer.
if(MOTET_SANITIZE STREQUAL "thread")
    foreach(check calls locks)
        add_test(NAME source/${check} COMMAND ${PROJECT_SOURCE_DIR}/scripts/check/${check})
        set_tests_properties(source/${check} PROPERTIES COST 200 RUN_SERIAL ON TIMEOUT 1200)
    endforeach()
endif()

# The other checks of the source code, and their own tests. They do not depend on the preset.
if(NOT MOTET_SANITIZE)
    foreach(check format layers lint ownership prose sizes)
        add_test(NAME source/${check} COMMAND ${PROJECT_SOURCE_DIR}/scripts/check/${check})
    endforeach()
    add_test(NAME source/gcc COMMAND ${PROJECT_SOURCE_DIR}/scripts/check/gcc ${PROJECT_BINARY_DIR})
    set_tests_properties(source/format source/gcc source/sizes PROPERTIES COST 100)
    set_tests_properties(source/sizes PROPERTIES LABELS extended)
    set_tests_properties(source/gcc PROPERTIES LABELS gcc TIMEOUT 1800)
    add_test(NAME source/pages COMMAND ${PROJECT_SOURCE_DIR}/scripts/check/pages WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
    add_test(NAME source/tables COMMAND ${PROJECT_SOURCE_DIR}/scripts/generate tables --check)
    add_test(NAME source/abi COMMAND ${PROJECT_SOURCE_DIR}/scripts/check/abi $<TARGET_FILE:motet>)
    file(GLOB script_tests CONFIGURE_DEPENDS scripts/*_test.py)
    foreach(test ${script_tests})
        get_filename_component(name ${test} NAME_WE)
        add_test(NAME scripts/${name} COMMAND ${MOTET_PYTHON} ${test})
        set_tests_properties(scripts/${name} PROPERTIES COST 10)
        if(name MATCHES "^(check_|configure)")  # they test tools that rarely change, and the gate runs the tools themselves
            set_tests_properties(scripts/${name} PROPERTIES LABELS extended)
        endif()
    endforeach()

    # Programs that use an installed Motet.
    add_test(NAME consumer COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/consumer/consumer_test.py ${PROJECT_BINARY_DIR})
    add_test(NAME consumer/from_git COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/consumer/from_git_test.py)
    add_test(NAME consumer/configure COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/consumer/configure_test.py)
    set_tests_properties(consumer consumer/from_git consumer/configure PROPERTIES LABELS install)
    set_tests_properties(consumer/from_git PROPERTIES TIMEOUT 2400 RUN_SERIAL ON)
endif()

# All languages together.
if(MOTET_BINDINGS)
    foreach(test readme polyglot demo)
        add_test(NAME ${test} COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/${test}/${test}_test.py ${PROJECT_BINARY_DIR})
        set_tests_properties(${test} PROPERTIES TIMEOUT 600 COST 60)
    endforeach()
    set_tests_properties(readme demo PROPERTIES RUN_SERIAL ON)
    set_tests_properties(readme PROPERTIES LABELS install)
    # Only the run of the demo needs the machine for itself. Its programs are built before, while other tests run.
    add_test(NAME demo/programs COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/demo/build_programs.py ${PROJECT_BINARY_DIR})
    set_tests_properties(demo/programs PROPERTIES TIMEOUT 600 COST 100)
    set_tests_properties(demo PROPERTIES DEPENDS demo/programs)
    set_tests_properties(demo demo/programs PROPERTIES LABELS extended)
    add_test(NAME search COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/search/search_test.py ${PROJECT_BINARY_DIR})
    add_test(NAME search/language_model COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/search/language_model_test.py ${PROJECT_BINARY_DIR})
    add_test(NAME search/torch COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/search/torch_test.py ${PROJECT_BINARY_DIR})
    set_tests_properties(search search/language_model search/torch PROPERTIES LABELS search TIMEOUT 1800 RUN_SERIAL ON)
    add_test(NAME docs/language_model
        COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/search/language_model_test.py ${PROJECT_BINARY_DIR} --stand-in)
    set_tests_properties(docs/language_model PROPERTIES LABELS docs TIMEOUT 900)
    add_test(NAME search/types COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/search/types_test.py ${PROJECT_BINARY_DIR})
    add_test(NAME source/api COMMAND ${PROJECT_SOURCE_DIR}/scripts/check/api --build ${PROJECT_BINARY_DIR})
    foreach(language c go java python)
        add_test(NAME lint/${language} COMMAND ${PROJECT_SOURCE_DIR}/scripts/check/new ${PROJECT_BINARY_DIR} ${language})
        set_tests_properties(lint/${language} PROPERTIES LABELS lint)
    endforeach()
    add_test(NAME durable/one_file COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/durable/one_file_test.py)
    set(seed ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/durable/seed_test.py)
    add_test(NAME durable/seed/sqlite COMMAND ${seed})
    add_test(NAME durable/seed/postgres COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/durable/postgres.py ${seed})
    add_test(NAME durable/unreadable COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/durable/unreadable_test.py)
    set_tests_properties(durable/one_file durable/unreadable durable/seed/sqlite durable/seed/postgres
        PROPERTIES TIMEOUT 600 ENVIRONMENT PYTHONPATH=${PROJECT_BINARY_DIR}/python)
    set_tests_properties(durable/seed/postgres PROPERTIES LABELS postgres)
    foreach(database sqlite postgres)
        add_test(NAME security/table_keys/${database}
            COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/security/table_keys_test.py ${database})
        set_tests_properties(security/table_keys/${database} PROPERTIES TIMEOUT 600 COST 20 ENVIRONMENT PYTHONPATH=${PROJECT_BINARY_DIR}/python)
    endforeach()
    set_tests_properties(security/table_keys/sqlite PROPERTIES LABELS extended)
    set_tests_properties(security/table_keys/postgres PROPERTIES LABELS postgres)
    add_test(NAME store/recorded COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/upgrade/stores_test.py ${PROJECT_BINARY_DIR})
    set_tests_properties(store/recorded PROPERTIES TIMEOUT 600 COST 30)
    foreach(database sqlite postgres)  # upgrade/build-previous comes first
        add_test(NAME upgrade/${database} COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/upgrade/upgrade_test.py
            ${PROJECT_BINARY_DIR} ${PROJECT_SOURCE_DIR}/build/previous/build ${database})
        set_tests_properties(upgrade/${database} PROPERTIES LABELS upgrade TIMEOUT 1200 RUN_SERIAL ON)
    endforeach()
    add_subdirectory(whole)
    add_subdirectory(services)
    add_subdirectory(monitoring)
    add_subdirectory(browser)
    add_subdirectory(docs)
    # Clusters whose nodes join and leave. The last arguments are the first seed and the number of seeds.
    set(ledger ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/ledger/ledger_test.py ${PROJECT_BINARY_DIR})
    add_test(NAME ledger/simulated COMMAND ${ledger} simulated 1 1)
    add_test(NAME ledger/simulated/more COMMAND ${ledger} simulated 2 11)
    add_test(NAME ledger/simulated/close_with_open_ask COMMAND ${ledger} simulated 745263494 1)
    add_test(NAME ledger/simulated/close_after_crash COMMAND ${ledger} simulated 1098 1)
    add_test(NAME ledger/processes COMMAND ${ledger} processes 1 8)
    set_tests_properties(ledger/simulated ledger/simulated/more PROPERTIES COST 30)
    set_tests_properties(ledger/simulated/more ledger/simulated/close_with_open_ask ledger/simulated/close_after_crash
        PROPERTIES LABELS extended)
    set_tests_properties(ledger/processes PROPERTIES LABELS network)
endif()

# Simulations: whole clusters under faults, from seeds and plans. They are compiled to run fast.
if(single_threaded)
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/sim/*.cpp)
    file(GLOB test_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/sim/*_test.cpp)
    list(REMOVE_ITEM sources ${test_sources})
    add_library(motet_sim_parts STATIC ${sources})
    motet_unity(motet_sim_parts)
    target_link_libraries(motet_sim_parts PUBLIC motet_core motet_warnings motet_msgpack)
    add_executable(test_sim ${test_sources})
    motet_unity(test_sim)
    target_link_libraries(test_sim PRIVATE motet_sim_parts GTest::gtest_main)
    add_executable(motet_sim ${CMAKE_CURRENT_SOURCE_DIR}/sim/program/main.cpp)
    target_link_libraries(motet_sim PRIVATE motet_sim_parts)
    if(NOT MOTET_SANITIZE)
        add_test(NAME sim/program COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/sim/program/program_test.py $<TARGET_FILE:motet_sim>)
        set_tests_properties(sim/program PROPERTIES TIMEOUT 600)
        add_test(NAME sim/swarm COMMAND motet_sim --plans 300 --time 120 --faults 16 --jobs 1)
        add_test(NAME sim/swarm/series COMMAND motet_sim --plans 100 --series --jobs 1)
        add_test(NAME sim/model COMMAND motet_sim --model 3 --events 4)
        add_test(NAME sim/seeds COMMAND env MOTET_SIM_SEEDS=15 $<TARGET_FILE:test_sim> --gtest_brief=1
            WORKING_DIRECTORY ${PROJECT_SOURCE_DIR})
        set_tests_properties(sim/program sim/swarm sim/swarm/series sim/model PROPERTIES COST 60 LABELS extended)
        set_tests_properties(sim/seeds PROPERTIES COST 300 TIMEOUT 1800 LABELS extended)
        add_test(NAME sim/model/five COMMAND motet_sim --model 5 --events 3)
        set_tests_properties(sim/model/five PROPERTIES LABELS long)
        add_executable(motet_table_search sim/program/table_search.cpp)
        target_link_libraries(motet_table_search PRIVATE motet_sim_parts)
        add_test(NAME sim/table_search COMMAND motet_table_search)
        set_tests_properties(sim/table_search PROPERTIES COST 300 TIMEOUT 1800 LABELS extended)
        add_test(NAME sim/swarm/all COMMAND motet_sim --all)
        set_tests_properties(sim/swarm/all PROPERTIES TIMEOUT 1800 PROCESSORS 2 LABELS long)
    endif()
    target_compile_options(test_sim PRIVATE -O0)  # its time is spent in the engine
    link_first(test_sim motet_sim_parts motet_core)
    add_google_tests(test_sim COST 10)  # with one seed; sim/seeds has more
endif()

# One scenario of actors that do everything at once: on threads, and on the deterministic dispatcher from seeds.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/stress/*.cpp)
add_executable(test_stress ${sources})
motet_unity(test_stress)
target_link_libraries(test_stress PRIVATE motet_core motet_capi motet_warnings GTest::gtest_main ${CMAKE_DL_LIBS})
target_include_directories(test_stress PRIVATE ${PROJECT_SOURCE_DIR})
foreach(function 14allocate_blockEm 10free_blockEPvm 22allocate_counted_blockEm 18free_counted_blockEPvm 6PoolednwEm)
    target_link_options(test_stress PRIVATE -Wl,--wrap=_ZN5motet${function})
endforeach()
set(seeds 2000)
set(rounds 20)
if(MOTET_SANITIZE)
    set(seeds 60)
    set(rounds 4)
    target_compile_options(test_stress PRIVATE -O0)
endif()
target_compile_definitions(test_stress PRIVATE MOTET_STRESS_SEEDS=${seeds} MOTET_STRESS_ROUNDS=${rounds})
add_google_tests(test_stress COST 10)

# The library from outside: in C++, with damaged input, as a peer of other languages, and in C. The build starts its steps in this
# order, so the short ones of C fill its end.
add_subdirectory(cpp)
if(single_threaded)
    add_subdirectory(fuzz)
endif()
add_subdirectory(polyglot)
add_subdirectory(capi)
add_subdirectory(console)
add_subdirectory(security)
add_subdirectory(cli)
add_subdirectory(http)
add_subdirectory(otlp)

# What nodes send each other, in words.
add_test(NAME wire COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/wire/wire_test.py $<TARGET_FILE:motet-command>)
add_test(NAME wire/membership COMMAND ${MOTET_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/wire/membership_test.py)

# Nodes whose network fails.
add_subdirectory(multinode)

# Peers that do not keep to the protocol.
add_subdirectory(hostile)
