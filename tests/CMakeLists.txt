find_package(GTest REQUIRED)
include(GoogleTest)

# Counts the allocations of a program.
add_library(test_allocations OBJECT allocations.cpp)
target_include_directories(test_allocations PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(test_allocations PRIVATE motet_warnings)

# The thread sanitizer checks only modules with threads. Simulations and decoders are not built with it.
set(single_threaded ON)
set(modules_without_threads base/config remote/detect local/message)
if(MOTET_SANITIZE STREQUAL "thread")
    set(single_threaded OFF)
endif()

# Each folder of tests/unit is one program, which runs in the root of the repository. Tests do little work themselves, so they are
# built without optimization.
foreach(module base local remote cluster features node capi)
    file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/unit/${module}/*.cpp)
    if(NOT single_threaded)
        list(JOIN modules_without_threads "|" left_out)
        list(FILTER sources EXCLUDE REGEX "/unit/(${left_out})/")
    endif()
    if(sources)
        add_executable(test_${module} ${sources})
        target_link_libraries(test_${module} PRIVATE motet_core motet_warnings motet_msgpack GTest::gtest_main)
        target_compile_options(test_${module} PRIVATE -O0)
        motet_unity(test_${module} membership/membership_test.cpp /join_test.cpp /membership_gossip_test.cpp /membership_merge_test.cpp
            /local_health_test.cpp /downing_test.cpp /resolver_test.cpp node/shutdown_test.cpp /zmq_transport_test.cpp
            /transitions_test.cpp /remote_watcher_test.cpp /reliable_delivery_test.cpp /late_hello_test.cpp /wire_text_test.cpp)
        if(module STREQUAL "capi")
            target_link_libraries(test_${module} PRIVATE motet_capi test_allocations)
            target_link_options(test_${module} PRIVATE -Wl,--wrap=_ZN5motet14allocate_blockEm)
        endif()
        gtest_discover_tests(test_${module} WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} TEST_PREFIX "${module}/" DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 600 ENVIRONMENT "TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/tsan.suppressions")
    endif()
endforeach()

# Checks of the source code, and their own tests. They do not depend on the preset.
if(NOT MOTET_SANITIZE)
    foreach(check calls format layers locks ownership prose sizes)
        add_test(NAME source/${check} COMMAND ${PROJECT_SOURCE_DIR}/scripts/check/${check})
    endforeach()
    add_test(NAME source/tables COMMAND ${PROJECT_SOURCE_DIR}/scripts/generate tables --check)
    add_test(NAME source/abi COMMAND ${PROJECT_SOURCE_DIR}/scripts/check/abi $<TARGET_FILE:motet>)
    file(GLOB script_tests CONFIGURE_DEPENDS scripts/*_test.py)
    foreach(test ${script_tests})
        get_filename_component(name ${test} NAME_WE)
        add_test(NAME scripts/${name} COMMAND /usr/bin/python3 ${test})
    endforeach()
    add_test(NAME scripts/verdict_test COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/demo/verdict_test.py)

    # Programs that use an installed Motet.
    add_test(NAME consumer COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/consumer/consumer_test.py ${PROJECT_BINARY_DIR})
    set_tests_properties(consumer PROPERTIES TIMEOUT 600)
endif()

# All languages together.
if(MOTET_BINDINGS)
    foreach(test readme polyglot demo)
        add_test(NAME ${test} COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${test}/${test}_test.py ${PROJECT_BINARY_DIR})
        set_tests_properties(${test} PROPERTIES TIMEOUT 600 RUN_SERIAL ON)
    endforeach()
    # Clusters whose nodes join and leave, with new seeds in each run. The last argument is the time in seconds.
    foreach(mode simulated processes)
        add_test(NAME ledger/${mode}
            COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/ledger/ledger_test.py ${PROJECT_BINARY_DIR} ${mode} 40)
        set_tests_properties(ledger/${mode} PROPERTIES TIMEOUT 600 ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1")
    endforeach()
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
    motet_unity(test_sim sim/node_test.cpp sim/replicated_map_test.cpp sim/merging_data_test.cpp)
    target_link_libraries(test_sim PRIVATE motet_sim_parts GTest::gtest_main)
    add_executable(motet_sim ${CMAKE_CURRENT_SOURCE_DIR}/sim/program/main.cpp)
    target_link_libraries(motet_sim PRIVATE motet_sim_parts)
    if(NOT MOTET_SANITIZE)
        add_test(NAME sim/program COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/sim/program/program_test.py $<TARGET_FILE:motet_sim>)
        set_tests_properties(sim/program PROPERTIES TIMEOUT 600)
        add_test(NAME sim/swarm COMMAND motet_sim --all --seed fresh)
        set_tests_properties(sim/swarm PROPERTIES TIMEOUT 1800 PROCESSORS 2)
    endif()
    set(seeds 15)
    if(MOTET_SANITIZE)
        set(seeds 1)  # the sanitizers slow a simulation down a lot
    endif()
    target_compile_definitions(test_sim PRIVATE MOTET_SIM_SEEDS=${seeds} MOTET_SIM_CORPUS="${CMAKE_CURRENT_SOURCE_DIR}/sim/corpus")
    gtest_discover_tests(test_sim TEST_PREFIX "sim/" DISCOVERY_TIMEOUT 60 PROPERTIES TIMEOUT 600 ENVIRONMENT "TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/tsan.suppressions")
endif()

# One scenario of actors that do everything at once: on threads, and on the deterministic dispatcher from seeds.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/stress/*.cpp)
add_executable(test_stress ${sources})
motet_unity(test_stress stress/exhaustion_test.cpp stress/memory.cpp)
target_link_libraries(test_stress PRIVATE motet_core motet_capi motet_warnings GTest::gtest_main ${CMAKE_DL_LIBS})
target_include_directories(test_stress PRIVATE ${PROJECT_SOURCE_DIR})
foreach(function 14allocate_blockEm 10free_blockEPvm 6PoolednwEm)
    target_link_options(test_stress PRIVATE -Wl,--wrap=_ZN5motet${function})
endforeach()
set(seeds 2000)
set(rounds 20)
set(step 1)
if(MOTET_SANITIZE)
    set(seeds 60)
    set(rounds 4)
    set(step 17)
endif()
target_compile_definitions(test_stress PRIVATE MOTET_STRESS_SEEDS=${seeds} MOTET_STRESS_ROUNDS=${rounds} MOTET_EXHAUSTION_STEP=${step})
gtest_discover_tests(test_stress TEST_PREFIX "stress/" NO_PRETTY_VALUES DISCOVERY_TIMEOUT 60 PROPERTIES RUN_SERIAL ON TIMEOUT 600 ENVIRONMENT "TSAN_OPTIONS=suppressions=${CMAKE_CURRENT_SOURCE_DIR}/tsan.suppressions")

# The library from outside: in C, in C++, and as a peer of other languages.
add_subdirectory(capi)
add_subdirectory(cpp)
add_subdirectory(polyglot)
add_subdirectory(security)
add_subdirectory(cli)
add_subdirectory(etcd)
add_subdirectory(http)
add_subdirectory(otlp)

# What nodes send each other, in words.
add_test(NAME wire COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/wire/wire_test.py $<TARGET_FILE:motet-command>)
add_test(NAME wire/membership COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/wire/membership_test.py)

# Nodes whose network fails.
add_subdirectory(multinode)

# Peers that do not keep to the protocol.
add_subdirectory(hostile)

# What others send, damaged.
if(single_threaded)
    add_subdirectory(fuzz)
endif()
