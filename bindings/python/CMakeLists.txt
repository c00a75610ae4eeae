# The Python package: the generated module beside links to the hand-written files, in <build>/python/motet, so that
# PYTHONPATH=<build>/python is all that a program needs. pip builds this folder alone against an installed libmotet, or the root of the
# repository with the engine. Each has a pyproject.toml.
cmake_minimum_required(VERSION 4.4)
project(motet_python LANGUAGES CXX)

if(PROJECT_IS_TOP_LEVEL)
    find_package(PkgConfig)
    if(PkgConfig_FOUND)
        pkg_check_modules(libmotet IMPORTED_TARGET motet=${SKBUILD_PROJECT_VERSION})
    endif()
    if(NOT libmotet_FOUND)
        message(FATAL_ERROR "libmotet ${SKBUILD_PROJECT_VERSION} was not found by pkg-config; install it, or set PKG_CONFIG_PATH to the folder of its motet.pc.")
    endif()
    set(library PkgConfig::libmotet)
    pkg_get_variable(headers_dir motet includedir)
    set(CMAKE_INSTALL_RPATH_USE_LINK_PATH ON)
else()
    set(library motet motet_msgpack)
    set(headers_dir ${motet_SOURCE_DIR}/capi/include)
endif()
if(MOTET_BINDINGS)
    set(soabi abi3)
    set(Python3_EXECUTABLE ${MOTET_PYTHON})
else()
    set(soabi ${SKBUILD_SOABI})
endif()
find_package(SWIG 4.5 REQUIRED)
find_package(Python3 3.14 REQUIRED COMPONENTS Interpreter Development.Module)

set(interface ${PROJECT_SOURCE_DIR}/swig/motet_python.i)
file(GLOB_RECURSE headers CONFIGURE_DEPENDS ${headers_dir}/motet/*.h)
set(wrapper ${PROJECT_BINARY_DIR}/motet_python_wrap.cpp)
set(stub ${PROJECT_BINARY_DIR}/_c_api.pyi)
# SWIG 4.5 types every function with an output argument as if it returned a list, but ours return the value itself.
add_custom_command(OUTPUT ${wrapper} ${stub}
    COMMAND ${SWIG_EXECUTABLE} -python -c++ -threads -typehints -pyifile _c_api.pyi -I${PROJECT_SOURCE_DIR}/swig -I${headers_dir}
        -outdir ${PROJECT_BINARY_DIR} -o ${wrapper} ${interface}
    COMMAND sed -i -E "s/typing.List.typing.Union.None, (\\w+)../\\1/" ${stub}
    VERBATIM
    DEPENDS ${interface} ${PROJECT_SOURCE_DIR}/swig/motet.i ${headers})
add_custom_target(motet_python_generated DEPENDS ${wrapper})  # so that it does not wait for the engine

file(GLOB native_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/native/*.cpp)
Python3_add_library(motet_python MODULE ${wrapper} ${native_sources})
add_dependencies(motet_python motet_python_generated)
target_include_directories(motet_python PRIVATE ${PROJECT_SOURCE_DIR}/native)
target_compile_features(motet_python PRIVATE cxx_std_23)
target_compile_definitions(motet_python PRIVATE MSGPACK_NO_BOOST)
if(soabi STREQUAL "abi3")
    # In each later stable ABI, a change of a reference count is a call of a function.
    target_compile_definitions(motet_python PRIVATE Py_LIMITED_API=0x030B0000)
endif()
target_link_libraries(motet_python PRIVATE ${library})
target_link_options(motet_python PRIVATE LINKER:--enable-new-dtags)  # or some linkers put our path before LD_LIBRARY_PATH
# The generated functions take arguments that they do not use.
target_compile_options(motet_python PRIVATE -Wall -Wno-cast-function-type)
set_target_properties(motet_python PROPERTIES OUTPUT_NAME _native SUFFIX .${soabi}.so CXX_VISIBILITY_PRESET hidden)
if(MOTET_PACKAGE)  # the wheel also has the engine and the command
    set_property(TARGET motet PROPERTY VERSION)  # one file, because a wheel has no symbolic links
    set_target_properties(motet_python PROPERTIES INSTALL_RPATH $ORIGIN/_lib)
    set_target_properties(motet-command PROPERTIES INSTALL_RPATH $ORIGIN/../_lib)
    set_target_properties(motet motet_python motet-command PROPERTIES INSTALL_RPATH_USE_LINK_PATH ON)
    install(TARGETS motet LIBRARY DESTINATION motet/_lib COMPONENT python NAMELINK_SKIP)
    install(TARGETS motet-command DESTINATION motet/_bin COMPONENT python)
    install(PROGRAMS command DESTINATION ${SKBUILD_SCRIPTS_DIR} RENAME motet COMPONENT python)
endif()
if(NOT MOTET_BINDINGS)
    install(TARGETS motet_python DESTINATION motet COMPONENT python)
    install(FILES ${stub} DESTINATION motet COMPONENT python)
    return()
endif()

set(package_dir ${CMAKE_BINARY_DIR}/python/motet)
set_target_properties(motet_python PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${package_dir})
set(source_dir ${PROJECT_SOURCE_DIR}/src/motet)
file(GLOB_RECURSE python_files CONFIGURE_DEPENDS RELATIVE ${source_dir} ${source_dir}/*.py ${source_dir}/*.pyi ${source_dir}/py.typed)
file(GLOB_RECURSE links ${package_dir}/*.py)
foreach(link ${links})
    if(NOT EXISTS ${link})  # its file was removed, and type checkers would fail on it
        file(REMOVE ${link})
    endif()
endforeach()
foreach(file ${python_files})
    get_filename_component(folder ${package_dir}/${file} DIRECTORY)
    file(MAKE_DIRECTORY ${folder})
    file(CREATE_LINK ${source_dir}/${file} ${package_dir}/${file} SYMBOLIC)
endforeach()
file(CREATE_LINK ${stub} ${package_dir}/_c_api.pyi SYMBOLIC)

if(MOTET_TESTS)
    # The tests write no bytecode, to keep the checkout clean. Without this, each of their processes would compile the package anew.
    add_custom_target(motet_python_bytecode ALL COMMAND ${Python3_EXECUTABLE} -m compileall -q ${package_dir} VERBATIM)

    # The tests use no plugin of pytest, and loading those that happen to be installed takes a quarter of each start.
    set(environment PYTHONPATH=${CMAKE_BINARY_DIR}/python PYTHONDONTWRITEBYTECODE=1 PYTEST_DISABLE_PLUGIN_AUTOLOAD=1)
    set(pytest ${Python3_EXECUTABLE} -m pytest -q -p no:cacheprovider)

    # add_python_tests(PREFIX FOLDER): each file test_NAME.py of the folder becomes the test PREFIX/NAME.
    function(add_python_tests prefix folder)
        file(GLOB test_files CONFIGURE_DEPENDS ${folder}/test_*.py)
        foreach(file ${test_files})
            get_filename_component(name ${file} NAME_WE)
            string(REGEX REPLACE "^test_" "${prefix}/" name ${name})
            add_test(NAME ${name} COMMAND ${pytest} ${file})
            set_tests_properties(${name} PROPERTIES TIMEOUT 600 COST 10 ENVIRONMENT "${environment}")
        endforeach()
    endfunction()
    add_python_tests(python ${PROJECT_SOURCE_DIR}/tests)
    foreach(part actors cluster sharding durable)
        add_python_tests(engine/${part} ${CMAKE_SOURCE_DIR}/tests/engine/${part})
    endforeach()
    foreach(name sql inbox)
        add_test(NAME engine/durable/${name}/postgres
            COMMAND ${CMAKE_SOURCE_DIR}/tests/durable/postgres.py ${pytest} ${CMAKE_SOURCE_DIR}/tests/engine/durable/test_${name}.py)
        set_tests_properties(engine/durable/${name}/postgres PROPERTIES TIMEOUT 600 LABELS postgres ENVIRONMENT "${environment}")
    endforeach()
    set_property(TEST python/install APPEND PROPERTY ENVIRONMENT MOTET_TEST_BUILD=${CMAKE_BINARY_DIR})
    set_tests_properties(python/install python/reloaders python/typing PROPERTIES LABELS extended)
endif()
