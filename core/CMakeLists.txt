# The engine. Each module is a folder. This library is static and exports all symbols, for unit tests. capi builds the
# shared library from it.
file(GLOB_RECURSE core_sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cpp)

# The SQL of the stores becomes two headers.
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
set(sql_headers ${generated}/core/store/postgres/sql.h ${generated}/core/store/sqlite/sql.h)
file(GLOB sql_files CONFIGURE_DEPENDS store/*/sql/*.sql)
add_custom_command(OUTPUT ${sql_headers} VERBATIM
    COMMAND ${CMAKE_COMMAND} -D OUTPUT=${generated} -P ${PROJECT_SOURCE_DIR}/cmake/sql.cmake
    DEPENDS ${PROJECT_SOURCE_DIR}/cmake/sql.cmake ${sql_files})

add_library(motet_core STATIC ${core_sources} ${sql_headers})
target_include_directories(motet_core PUBLIC ${PROJECT_SOURCE_DIR})
target_link_libraries(motet_core PUBLIC Threads::Threads motet_protozero PRIVATE motet_warnings motet_msgpack PkgConfig::libzmq PkgConfig::libsodium spdlog::spdlog nlohmann_json::nlohmann_json motet_toml resolv
    PkgConfig::sqlite3 cctz::cctz motet_libpq)

# toml++ asks whether a character that is not ASCII is a space by a function that reaches an unreachable place for most of
# them; what it answers then leads to an error in any case.
if(MOTET_SANITIZE MATCHES "undefined")
    set_source_files_properties(base/config/file.cpp PROPERTIES COMPILE_OPTIONS -fno-sanitize=unreachable)
endif()

# Tests count the blocks by wrapping its functions, and the linker can do that only between objects.
set_source_files_properties(base/block_pool.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)

# Each unit spends about ten seconds on the same headers, so there are only a few, of similar size.
motet_unity(motet_core base_local classes_features cluster_store durable_sharding node call_remote)

# Nearly all units include these. Only the demo precompiles them, because ccache could not share the results between clones.
option(MOTET_PRECOMPILE "Precompile the headers that the units of the engine share" OFF)
if(MOTET_PRECOMPILE)
    target_precompile_headers(motet_core PRIVATE <msgpack.hpp> <condition_variable> <filesystem> <ranges> <thread> <variant>
        local/actor/system.h local/actor/ask/ask.h local/actor/context.h local/message/codec.h)
endif()

get_target_property(store_sources motet_core SOURCES)
list(FILTER store_sources INCLUDE REGEX "(^|/)store/|_store\\.cpp$")
set_source_files_properties(${store_sources} PROPERTIES INCLUDE_DIRECTORIES ${generated})

# The simulations spend more than half of their time in these two units.
foreach(unit base_local cluster_store)
    set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/units/${unit}.cpp PROPERTIES COMPILE_FLAGS "${more_inlining}")
endforeach()
