# What the engine stands on. docs/architecture.md says why each is there, and needs.cmake has found those of the system.
find_package(Threads REQUIRED)
if(MOTET_BUNDLED)
    include(cmake/bundled.cmake)
elseif(NOT TARGET cctz::cctz)
    add_library(cctz::cctz UNKNOWN IMPORTED)
    set_target_properties(cctz::cctz PROPERTIES IMPORTED_LOCATION ${CCTZ_LIBRARY} INTERFACE_INCLUDE_DIRECTORIES ${CCTZ_INCLUDE_DIR})
endif()

# Only the declarations of libpq. The engine loads the library of the system if its store is PostgreSQL.
add_library(motet_libpq INTERFACE)
target_include_directories(motet_libpq SYSTEM INTERFACE ${LIBPQ_INCLUDE_DIR})
target_link_libraries(motet_libpq INTERFACE ${CMAKE_DL_LIBS})

# MessagePack for C++, without Boost.
add_library(motet_msgpack INTERFACE)
target_include_directories(motet_msgpack SYSTEM INTERFACE ${MSGPACK_INCLUDE_DIR})
target_compile_definitions(motet_msgpack INTERFACE MSGPACK_NO_BOOST)

# Protocol Buffers, without generated code.
add_library(motet_protozero INTERFACE)
target_include_directories(motet_protozero SYSTEM INTERFACE ${PROTOZERO_INCLUDE_DIR})

# TOML, as headers only: one shared library less that an installed program needs.
add_library(motet_toml INTERFACE)
target_include_directories(motet_toml SYSTEM INTERFACE ${TOMLPLUSPLUS_INCLUDE_DIR})
target_compile_definitions(motet_toml INTERFACE TOML_HEADER_ONLY=1 TOML_EXCEPTIONS=0)

# MessagePack for C, in the example programs and tests. Its pkg-config file has another name in each release of Debian, and in
# Debian 13 an include folder that does not exist.
if(MOTET_TESTS)
    find_path(MSGPACK_C_INCLUDE_DIR msgpack.h REQUIRED)
    find_library(MSGPACK_C_LIBRARY NAMES msgpack-c msgpackc REQUIRED)
    add_library(motet_msgpack_c INTERFACE)
    target_include_directories(motet_msgpack_c SYSTEM INTERFACE ${MSGPACK_C_INCLUDE_DIR})
    target_link_libraries(motet_msgpack_c INTERFACE ${MSGPACK_C_LIBRARY})
endif()
