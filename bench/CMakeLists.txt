# The programs of scripts/bench, one for each group of figures. They use only the public interface of the library. The
# yardsticks also use the engine's allocator.
foreach(group actor crash remote)
    file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${group}/*.cpp)
    add_executable(bench_${group} ${sources})
    target_link_libraries(bench_${group} PRIVATE motet motet_core motet_warnings PkgConfig::libzmq)
endforeach()

# Programs of the Savina suite. They use the C++ binding.
file(GLOB sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/savina/*.cpp)
add_executable(bench_savina ${sources})
target_include_directories(bench_savina PRIVATE ${PROJECT_SOURCE_DIR})
target_link_libraries(bench_savina PRIVATE motet_cpp motet_warnings)
