# The flat C interface: one source per header, and the one shared library. plugins/ connects a node to HTTP and OTLP.
file(GLOB capi_sources CONFIGURE_DEPENDS src/*.cpp plugins/*/*.cpp)
file(GLOB_RECURSE capi_headers CONFIGURE_DEPENDS include/motet/*.h)
set(export_map ${CMAKE_CURRENT_BINARY_DIR}/motet.map)
add_custom_command(OUTPUT ${export_map} VERBATIM
    COMMAND ${CMAKE_COMMAND} -D "HEADERS=${capi_headers}" -D OUTPUT=${export_map} -P ${PROJECT_SOURCE_DIR}/cmake/exports.cmake
    DEPENDS ${PROJECT_SOURCE_DIR}/cmake/exports.cmake ${capi_headers})

set(plugin_libraries CURL::libcurl PkgConfig::libmicrohttpd nlohmann_json::nlohmann_json)

# The page of the console is a part of the library.
set(page_folder ${CMAKE_CURRENT_SOURCE_DIR}/plugins/http/page)
set(page_source ${CMAKE_CURRENT_BINARY_DIR}/page.cpp)
file(GLOB_RECURSE page_names CONFIGURE_DEPENDS RELATIVE ${page_folder} ${page_folder}/*)
list(FILTER page_names INCLUDE REGEX "\\.(html|css|svg|m?js)$|LICENSE$")
list(TRANSFORM page_names PREPEND ${page_folder}/ OUTPUT_VARIABLE page_files)
add_custom_command(OUTPUT ${page_source} VERBATIM
    COMMAND ${CMAKE_COMMAND} -D FOLDER=${page_folder} -D "NAMES=${page_names}" -D OUTPUT=${page_source} -P ${PROJECT_SOURCE_DIR}/cmake/embed.cmake
    DEPENDS ${PROJECT_SOURCE_DIR}/cmake/embed.cmake ${page_files})

# Generated files have a target of their own. As a part of a library they would wait for all that it links, and so would its sources.
add_custom_target(motet_capi_generated DEPENDS ${page_source} ${export_map})

# Objects first, so that unit tests reach what the library hides.
add_library(motet_capi OBJECT ${capi_sources} ${page_source})
set(MOTET_COMMIT "" CACHE STRING "The commit that is built, for motet_version_commit()")
set_source_files_properties(src/version.cpp PROPERTIES COMPILE_DEFINITIONS MOTET_COMMIT="${MOTET_COMMIT}")
motet_unity(motet_capi)
add_dependencies(motet_capi motet_capi_generated)
target_include_directories(motet_capi PUBLIC ${CMAKE_CURRENT_SOURCE_DIR}/include)
target_link_libraries(motet_capi PUBLIC motet_core PRIVATE motet_warnings motet_msgpack ${plugin_libraries})

add_library(motet SHARED $<TARGET_OBJECTS:motet_capi> ${export_map})
add_library(motet::motet ALIAS motet)
# It has a folder of its own, because Go inspects every file below a folder of libraries, and refuses the objects of Clang.
set_target_properties(motet PROPERTIES VERSION ${PROJECT_VERSION} SOVERSION 0 LINK_DEPENDS ${export_map}
    LIBRARY_OUTPUT_DIRECTORY ${PROJECT_BINARY_DIR}/lib)
target_include_directories(motet PUBLIC $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include> $<INSTALL_INTERFACE:${CMAKE_INSTALL_INCLUDEDIR}>)
target_compile_features(motet INTERFACE $<INSTALL_INTERFACE:cxx_std_23>)  # for the C++ layer; programs in C do not mind
target_link_libraries(motet PRIVATE motet_core motet_warnings ${plugin_libraries})
target_link_options(motet PRIVATE -Wl,--version-script=${export_map} -Wl,-z,defs)
if(MOTET_SANITIZE)
    set_target_properties(motet PROPERTIES LINK_OPTIONS "-Wl,--version-script=${export_map}")
endif()
if(MOTET_BUNDLED)  # and an archive, for programs of one file
    set_target_properties(motet PROPERTIES CXX_LINKER_LAUNCHER "${PROJECT_SOURCE_DIR}/scripts/lib/link-archive;${CMAKE_SYSTEM_PROCESSOR}")
    install(FILES ${PROJECT_BINARY_DIR}/lib/libmotet.a DESTINATION ${CMAKE_INSTALL_LIBDIR} COMPONENT development)
endif()
