# The example programs, as a user of the installed library would build them: with public headers only.
find_library(UNISTRING_LIBRARY unistring REQUIRED)

function(add_c_example name)
    add_executable(${name} ${ARGN})
    target_link_libraries(${name} PRIVATE motet motet_warnings)
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/c)
endfunction()

set(shared demo/c/program.c demo/c/membership.c demo/c/payload.c)
add_c_example(seed demo/c/seed.c ${shared})
add_c_example(frontend demo/c/frontend.c demo/c/frontend_actor.c demo/c/journal.c demo/c/pool.c ${shared})

add_executable(backend demo/cpp/backend.cpp)
target_link_libraries(backend PRIVATE motet_cpp motet_warnings ${UNISTRING_LIBRARY})
target_compile_options(backend PRIVATE -O0)
set_target_properties(backend PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_CURRENT_BINARY_DIR}/cpp)

if(MOTET_TESTS)
    add_c_example(hello hello/hello.c)
    target_link_libraries(hello PRIVATE motet_msgpack_c)
    add_test(NAME examples/hello COMMAND hello)
    set_tests_properties(examples/hello PROPERTIES TIMEOUT 60 PASS_REGULAR_EXPRESSION "Hello, world!\n")
endif()
