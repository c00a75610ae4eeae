# Most of the time that Clang needs for optimizing goes into copies of the standard library, which it inlines and then optimizes once
# more in each caller. With this option it inlines only functions of a few instructions, which nearly halves the time of the build.
# The engine is then slower, so measure speed with the preset `release`.
option(MOTET_LITTLE_INLINING "With Clang, inline only small functions" OFF)
set(more_inlining "")  # flags for the sources in which tests spend more time than the compiler would save; Clang's own limit is 225
if(MOTET_LITTLE_INLINING AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    foreach(limit inline-threshold inlinehint-threshold)
        add_compile_options("$<$<COMPILE_LANGUAGE:CXX>:SHELL:-mllvm -${limit}=15>")
        string(APPEND more_inlining " -mllvm -${limit}=100")
    endforeach()
endif()
