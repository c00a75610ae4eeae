# The example programs, as a user of the installed library would build them: with public headers only.
find_library(UNISTRING_LIBRARY unistring REQUIRED)

function(add_c_example name)
    add_executable(${name} ${ARGN})
    target_link_libraries(${name} PRIVATE motet motet_warnings)
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/c)
endfunction()

add_c_example(seed actors/cluster/c/seed.c actors/cluster/c/program.c)
add_c_example(frontend actors/cluster/c/frontend.c actors/cluster/c/program.c)

add_executable(backend actors/cluster/cpp/backend.cpp)
target_link_libraries(backend PRIVATE motet_cpp motet_warnings ${UNISTRING_LIBRARY})
target_compile_options(backend PRIVATE -O0)
set_target_properties(backend PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/cpp)

if(MOTET_TESTS)
    add_c_example(hello actors/hello/hello.c)
    add_test(NAME examples/hello COMMAND hello)
    set_tests_properties(examples/hello PROPERTIES TIMEOUT 60 PASS_REGULAR_EXPRESSION "Hello, world!\n")

    pkg_check_modules(libuv REQUIRED IMPORTED_TARGET libuv)
    add_c_example(prices actors/libuv-loop/prices.c)
    target_link_libraries(prices PRIVATE PkgConfig::libuv)
    set_source_files_properties(actors/libuv-loop/prices.c PROPERTIES COMPILE_OPTIONS -Wno-unused-parameter)
    add_test(NAME examples/libuv COMMAND sh -c "out=$(\"$0\") && test \"$out\" = 'tea costs 4.20 EUR'" $<TARGET_FILE:prices>)
    set_tests_properties(examples/libuv PROPERTIES TIMEOUT 120 ENVIRONMENT MOTET_CLUSTER__URL=memory)
endif()
