# The C++ layer over the shared library.
file(GLOB sources CONFIGURE_DEPENDS *_test.cpp)
add_executable(test_cpp ${sources})
motet_unity(test_cpp)
target_link_libraries(test_cpp PRIVATE motet_cpp motet_warnings test_allocations GTest::gtest_main)
target_compile_options(test_cpp PRIVATE -O0)
add_google_tests(test_cpp)

# The mistakes that g++ must find. The test reads the diagnostics of GCC, also if another compiler builds Motet.
add_test(NAME cpp/checker COMMAND_EXPAND_LISTS COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/checker/checker_test.py g++
    "-I$<JOIN:$<TARGET_PROPERTY:test_cpp,INCLUDE_DIRECTORIES>,;-I>")
set_tests_properties(cpp/checker PROPERTIES TIMEOUT 300 COST 60 LABELS extended)

# The program of the layer's description, taken out and run; what it prints stands there too.
set(readme ${PROJECT_SOURCE_DIR}/bindings/cpp/README.md)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${readme})
file(READ ${readme} text)
string(REGEX MATCH "```cpp\n(.*)\n```\n\nIt prints\n\n```text\n([^`]*)```" found "${text}")
file(CONFIGURE OUTPUT readme.cpp CONTENT "${CMAKE_MATCH_1}\n" @ONLY)
add_executable(cpp_readme ${CMAKE_CURRENT_BINARY_DIR}/readme.cpp)
target_link_libraries(cpp_readme PRIVATE motet_cpp motet_warnings)
target_compile_options(cpp_readme PRIVATE -O0)
add_test(NAME cpp/readme COMMAND cpp_readme)
set_tests_properties(cpp/readme PROPERTIES TIMEOUT 60 PASS_REGULAR_EXPRESSION "^${CMAKE_MATCH_2}$")
