# The compilers and the Python of a build.

# Clang would take the C++ library of the distribution's GCC, which may be older than the GCC in PATH.
option(MOTET_LIBRARY_OF_GCC "With Clang, use the C++ library of the g++ in PATH" OFF)
if(MOTET_LIBRARY_OF_GCC AND CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
    execute_process(COMMAND g++ -print-libgcc-file-name OUTPUT_VARIABLE libgcc COMMAND_ERROR_IS_FATAL ANY)
    cmake_path(GET libgcc PARENT_PATH gcc_folder)
    add_compile_options(--gcc-install-dir=${gcc_folder})
    add_link_options(--gcc-install-dir=${gcc_folder})
endif()

if(MOTET_TESTS OR MOTET_BINDINGS)
    find_program(MOTET_PYTHON python3 REQUIRED DOC "The Python that builds the binding and runs the tests")
endif()
