# The command `motet`. It uses the C interface, like every other program, and shares some sources with the engine.
file(GLOB sources CONFIGURE_DEPENDS *.cpp generate/*.cpp)
add_executable(motet-command ${sources} ../core/base/json.cpp ../core/base/text.cpp ../core/features/contract/json_payload.cpp)
motet_unity(motet-command)
target_include_directories(motet-command PRIVATE ${PROJECT_SOURCE_DIR})
target_include_directories(motet-command SYSTEM PRIVATE ${CLI11_INCLUDE_DIR})
target_link_libraries(motet-command PRIVATE motet_cpp motet_warnings nlohmann_json::nlohmann_json PkgConfig::libsodium)
if(NOT MOTET_BUNDLED)
    target_compile_options(motet-command PRIVATE -O0)  # it only reads arguments, and optimizing CLI11 doubles the time of its build
endif()
file(RELATIVE_PATH library_from_programs ${CMAKE_INSTALL_FULL_BINDIR} ${CMAKE_INSTALL_FULL_LIBDIR})
set_target_properties(motet-command PROPERTIES OUTPUT_NAME motet INSTALL_RPATH "$ORIGIN/${library_from_programs}")
install(TARGETS motet-command RUNTIME DESTINATION ${CMAKE_INSTALL_BINDIR} COMPONENT command)
