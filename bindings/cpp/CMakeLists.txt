# The C++ layer: headers only, over the C interface. Only motet/msgpack.hpp needs msgpack-cxx.
add_library(motet_cpp INTERFACE)
target_include_directories(motet_cpp INTERFACE include)
target_link_libraries(motet_cpp INTERFACE motet motet_msgpack)
target_compile_features(motet_cpp INTERFACE cxx_std_23)

# A parent project gets this layer with motet::motet, as it does after find_package. One in C alone knows no standard of C++.
if(NOT PROJECT_IS_TOP_LEVEL)
    target_include_directories(motet INTERFACE $<BUILD_INTERFACE:${CMAKE_CURRENT_SOURCE_DIR}/include>)
    target_link_libraries(motet INTERFACE $<BUILD_LOCAL_INTERFACE:motet_msgpack>)
    target_compile_features(motet INTERFACE $<BUILD_INTERFACE:$<$<BOOL:$<CXX_COMPILER_ID>>:cxx_std_23>>)
endif()
