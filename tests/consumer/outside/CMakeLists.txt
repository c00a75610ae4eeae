# A project from outside that finds an installed Motet.
cmake_minimum_required(VERSION 4.4)
project(outside LANGUAGES C CXX)
find_package(motet 0.2 REQUIRED)

add_executable(outside_c ask.c)
set_target_properties(outside_c PROPERTIES C_STANDARD 23 C_EXTENSIONS OFF)
target_compile_options(outside_c PRIVATE -Wall -Wextra -pedantic -Werror)
target_link_libraries(outside_c PRIVATE motet::motet)

add_executable(outside_cpp ask.cpp)
set_target_properties(outside_cpp PROPERTIES CXX_EXTENSIONS OFF)  # C++23 is what the package asks for
target_compile_options(outside_cpp PRIVATE -Wall -Wextra -pedantic -Werror)
target_link_libraries(outside_cpp PRIVATE motet::motet)
