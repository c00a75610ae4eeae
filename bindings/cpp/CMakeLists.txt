# The C++ layer: headers only, over the C interface. Only motet/msgpack.hpp needs msgpack-cxx.
add_library(motet_cpp INTERFACE)
target_include_directories(motet_cpp INTERFACE include)
target_link_libraries(motet_cpp INTERFACE motet motet_msgpack)
target_compile_features(motet_cpp INTERFACE cxx_std_23)
