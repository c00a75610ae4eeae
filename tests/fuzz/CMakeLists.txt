# A fuzzer for each decoder of what others send: tests/fuzz/<decoder>.cpp with tests/fuzz/corpus/<decoder>. libFuzzer runs them
# in the preset `fuzz`, whose engine reports its coverage. In the other presets, a driver of our own does.
file(GLOB sources CONFIGURE_DEPENDS *.cpp)
file(GLOB decoders RELATIVE ${CMAKE_CURRENT_SOURCE_DIR}/corpus CONFIGURE_DEPENDS corpus/*)
list(REMOVE_ITEM decoders self_test)

add_executable(motet_fuzz)
if(MOTET_SANITIZE MATCHES "fuzzer-no-link")
    list(FILTER sources EXCLUDE REGEX "/(driver|mutator)\\.cpp$")
    target_link_options(motet_fuzz PRIVATE -fsanitize=fuzzer)
    set(launcher ${CMAKE_CURRENT_SOURCE_DIR}/search)
else()
    set(mutations 20000)
endif()
target_sources(motet_fuzz PRIVATE ${sources})
motet_unity(motet_fuzz)
target_link_libraries(motet_fuzz PRIVATE motet_core motet_warnings nlohmann_json::nlohmann_json)

set(fuzz ${launcher} $<TARGET_FILE:motet_fuzz>)
foreach(decoder ${decoders})
    add_test(NAME fuzz/${decoder} COMMAND ${fuzz} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/${decoder} ${mutations})
    set_tests_properties(fuzz/${decoder} PROPERTIES COST 10 LABELS extended ENVIRONMENT MOTET_FUZZER=${decoder})
endforeach()

# Shows that the search works: it must find the fault of this decoder, and keep the input.
add_test(NAME fuzz/self_test COMMAND sh -c "rm -f finding-self_test; ! \"$0\" \"$@\" && test -s finding-self_test"
    ${fuzz} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/self_test)
set_tests_properties(fuzz/self_test PROPERTIES LABELS extended ENVIRONMENT MOTET_FUZZER=self_test)
