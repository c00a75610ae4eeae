# A fuzzer for each decoder of what others send: tests/fuzz/<decoder>.cpp with tests/fuzz/corpus/<decoder>. clang links it
# to libFuzzer; a build with another compiler runs it with a driver of our own, as a test of bounded length.
set(decoders baggage cluster_packet configuration frame handshake json key_authority large_message load_gossip map_exchange map_quorum name
    peer_keys signal ticket topic_update unix_stream)

set(libfuzzer OFF)
if(CMAKE_CXX_COMPILER_ID MATCHES "Clang")
    set(libfuzzer ON)
endif()
set(mutations 20000)
add_library(fuzz_driver OBJECT driver.cpp mutator.cpp)
target_include_directories(fuzz_driver PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(fuzz_driver PRIVATE motet_warnings)

function(add_fuzzer name)
    add_executable(fuzz_${name} ${name}.cpp)
    target_link_libraries(fuzz_${name} PRIVATE motet_core motet_warnings)
    if(libfuzzer)
        target_link_options(fuzz_${name} PRIVATE -fsanitize=fuzzer)
        add_test(NAME fuzz/${name} COMMAND fuzz_${name} -runs=${mutations} -max_total_time=10 ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name})
    else()
        target_link_libraries(fuzz_${name} PRIVATE fuzz_driver)
        add_test(NAME fuzz/${name} COMMAND fuzz_${name} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${name} ${mutations} 10)
    endif()
    set_tests_properties(fuzz/${name} PROPERTIES TIMEOUT 600)
endfunction()

foreach(decoder ${decoders})
    add_fuzzer(${decoder})
endforeach()

# What shows that a finding is one: a reader with a fault, which must be found, and the input kept.
if(NOT libfuzzer)
    add_executable(fuzz_self_test self_test.cpp)
    target_link_libraries(fuzz_self_test PRIVATE motet_core motet_warnings fuzz_driver)
    add_test(NAME fuzz/self_test COMMAND sh -c "rm -f finding-self_test; ! \"$0\" \"$1\" && test -s finding-self_test" $<TARGET_FILE:fuzz_self_test> ${CMAKE_CURRENT_SOURCE_DIR}/corpus/self_test)
endif()
