# A fuzzer for each decoder of what others send: tests/fuzz/<decoder>.cpp with tests/fuzz/corpus/<decoder>. libFuzzer runs them
# if the engine reports its coverage. Otherwise a driver of our own does.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
file(GLOB decoders RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/corpus CONFIGURE_DEPENDS corpus/*)
list(REMOVE_ITEM decoders self_test)
set(mutations 20000)

set(libfuzzer OFF)
if(MOTET_SANITIZE MATCHES "fuzzer-no-link")
    set(libfuzzer ON)
    list(FILTER sources EXCLUDE REGEX "/(driver|mutator)\\.cpp$")
endif()
add_executable(motet_fuzz ${sources})
motet_unity(motet_fuzz)
target_link_libraries(motet_fuzz PRIVATE motet_core motet_warnings)
if(libfuzzer)
    target_link_options(motet_fuzz PRIVATE -fsanitize=fuzzer)
endif()

foreach(decoder ${decoders})
    set(corpus ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${decoder})
    if(libfuzzer)
        add_test(NAME fuzz/${decoder} COMMAND motet_fuzz -runs=${mutations} -seed=1 ${corpus})
    else()
        add_test(NAME fuzz/${decoder} COMMAND motet_fuzz ${corpus} ${mutations})
    endif()
    set_tests_properties(fuzz/${decoder} PROPERTIES COST 10 ENVIRONMENT MOTET_FUZZER=${decoder})
endforeach()

# What shows that a finding is one: a reader with a fault, which must be found, and the input kept.
if(NOT libfuzzer)
    add_test(NAME fuzz/self_test COMMAND sh -c "rm -f finding-self_test; ! \"$0\" \"$1\" && test -s finding-self_test"
        $<TARGET_FILE:motet_fuzz> ${CMAKE_CURRENT_SOURCE_DIR}/corpus/self_test)
    set_tests_properties(fuzz/self_test PROPERTIES ENVIRONMENT MOTET_FUZZER=self_test)
endif()
