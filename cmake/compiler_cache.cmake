# Compiles through ccache where there is one. Clones in other folders share what it has kept. In its depend mode, ccache learns
# the headers from the compiler; otherwise each miss would also run the preprocessor.
# A build folder keeps its first choice. If ccache were taken up when it appears later, as it does between scripts/demo and
# scripts/test, every command would change, and Ninja would compile the whole engine again.
if(NOT DEFINED MOTET_CCACHE)
    find_program(MOTET_CCACHE ccache)
endif()
if(MOTET_CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)  # one that was chosen stays
    set(CMAKE_CXX_COMPILER_LAUNCHER env CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_DEPEND=1
        CCACHE_SLOPPINESS=pch_defines,time_macros ${MOTET_CCACHE})
    set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})
endif()
