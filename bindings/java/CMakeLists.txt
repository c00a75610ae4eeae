# The Java binding. SWIG makes the lowest layer from the C headers; Maven compiles that together with what is written by
# hand into build/<preset>/java/lib, with the native library inside the jar. The script `package` makes the jar for users.
# With MOTET_PACKAGE it is the other way around: Maven calls CMake, through the script `build-native`.
find_program(SWIG_COMMAND swig REQUIRED)

# The headers, Maven and the programs all use the JDK of the javac in PATH. FindJNI would prefer the default JDK of the system.
execute_process(COMMAND javac -J-XshowSettings:properties -version OUTPUT_QUIET ERROR_VARIABLE jdk_properties)
string(REGEX MATCH "java\\.specification\\.version = ([0-9]+)" _ "${jdk_properties}")
if(NOT CMAKE_MATCH_1 GREATER_EQUAL 25)
    message(FATAL_ERROR "The Java binding needs the javac of JDK 25 or later in PATH. The version found is \"${CMAKE_MATCH_1}\".")
endif()
string(REGEX MATCH "java\\.home = ([^\n]+)" _ "${jdk_properties}")
set(jdk ${CMAKE_MATCH_1})

set(java_build ${PROJECT_BINARY_DIR}/java)
set(package_dir ${java_build}/generated/dev/motet/internal/ffi)
string(TOLOWER ${CMAKE_SYSTEM_NAME}-${CMAKE_SYSTEM_PROCESSOR} platform)
set(native_dir ${java_build}/native/META-INF/native/${platform})

# The generated layer.
set(generated ${package_dir}/Motet.java ${package_dir}/MotetConstants.java ${package_dir}/MotetJNI.java)
set(glue ${java_build}/motet_java_wrap.cxx)
file(GLOB_RECURSE capi_headers CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/capi/include/motet/*.h)
add_custom_command(OUTPUT ${generated} ${glue}
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/generate ${java_build}
    DEPENDS generate ${PROJECT_SOURCE_DIR}/swig/motet_java.i ${PROJECT_SOURCE_DIR}/swig/motet.i ${capi_headers})
add_custom_target(motet_java_generated DEPENDS ${glue})  # so that it does not wait for the engine

# The native library in the jar. It is never unloaded, as the engine has threads.
add_library(motet_java MODULE ${glue})
add_dependencies(motet_java motet_java_generated)
target_include_directories(motet_java SYSTEM PRIVATE ${jdk}/include ${jdk}/include/linux)
target_link_options(motet_java PRIVATE LINKER:-z,nodelete)
set_target_properties(motet_java PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${native_dir})
if(MOTET_PACKAGE)  # it contains the engine
    file(CONFIGURE OUTPUT exports.map CONTENT "{ global: Java_*; local: *; };")
    target_link_libraries(motet_java PRIVATE motet_capi)
    target_link_options(motet_java PRIVATE LINKER:--version-script=${CMAKE_CURRENT_BINARY_DIR}/exports.map LINKER:-z,defs)
    configure_file(${PROJECT_SOURCE_DIR}/LICENSE ${java_build}/native/META-INF/LICENSE COPYONLY)
    return()
endif()
target_compile_options(motet_java PRIVATE -Wall -Wextra -Werror)
target_link_libraries(motet_java PRIVATE motet)  # it finds the engine where this build has it

# The jar. Maven runs too briefly to gain from the optimizing compiler, so .mvn/jvm.config turns it off. Tests have their own JVM.
find_program(MAVEN_COMMAND mvn REQUIRED)
file(GLOB_RECURSE java_sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/src/main/*.java
    ${CMAKE_CURRENT_SOURCE_DIR}/src/generated/*.java)
set(maven ${CMAKE_COMMAND} -E env JAVA_HOME=${jdk} ${MAVEN_COMMAND} --quiet --batch-mode --no-transfer-progress
    --file ${CMAKE_CURRENT_SOURCE_DIR}/pom.xml -Dmotet.build=${java_build})
set(jar ${java_build}/lib/motet-${PROJECT_VERSION}.jar)
add_custom_command(OUTPUT ${jar}
    COMMAND ${maven} -Dmaven.test.skip=true package
    DEPENDS pom.xml ${java_sources} ${generated} motet_java)
add_custom_target(motet_jar DEPENDS ${jar})

# The programs over it, each a script that becomes the JVM.
set(programs_dir ${java_build}/programs)
file(GLOB_RECURSE program_sources CONFIGURE_DEPENDS
    ${PROJECT_SOURCE_DIR}/examples/actors/cluster/java/*.java ${PROJECT_SOURCE_DIR}/tests/polyglot/java/*.java
    ${PROJECT_SOURCE_DIR}/tests/console/java/*.java ${PROJECT_SOURCE_DIR}/tests/polyglot/methods/*.java
    ${PROJECT_SOURCE_DIR}/tests/polyglot/values/*.java)
add_custom_command(OUTPUT ${programs_dir}/compiled
    COMMAND ${CMAKE_COMMAND} -E rm -rf ${programs_dir}
    COMMAND ${jdk}/bin/javac -parameters -Xlint:all,-serial -Werror --release 25 -cp "${java_build}/lib/*" -d ${programs_dir} ${program_sources}
    COMMAND ${CMAKE_COMMAND} -E touch ${programs_dir}/compiled
    DEPENDS motet_jar ${jar} ${program_sources} VERBATIM)
add_custom_target(motet_java_programs ALL DEPENDS ${programs_dir}/compiled)
foreach(program Backend Incidents Peer methods.Peer Shop Sizes values.Box)
    string(TOLOWER ${program} name)
    string(REPLACE . - name ${name})
    file(CONFIGURE OUTPUT ${java_build}/bin/${name} @ONLY NEWLINE_STYLE UNIX CONTENT
"#!/bin/sh
exec '@jdk@/bin/java' --enable-native-access=ALL-UNNAMED -cp '@java_build@/lib/*:@programs_dir@' @program@ \"$@\"
")
    file(CHMOD ${java_build}/bin/${name} PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE
        WORLD_READ WORLD_EXECUTE)
endforeach()

if(MOTET_TESTS)
    # The optimizing compiler of the JVM takes more time than it saves here.
    add_test(NAME java/unit COMMAND ${maven} test -Dmotet.jit=-XX:TieredStopAtLevel=1)
    add_test(NAME java/optimized COMMAND ${maven} test)
    set_tests_properties(java/optimized PROPERTIES LABELS extended)
    add_test(NAME java/postgres COMMAND ${PROJECT_SOURCE_DIR}/tests/durable/postgres.py ${maven} test -Dtest=SqlTest)
    set_tests_properties(java/postgres PROPERTIES LABELS postgres TIMEOUT 600 RESOURCE_LOCK maven)
    add_test(NAME java/kotlin COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/kotlin/run ${jar})
    set_tests_properties(java/kotlin PROPERTIES LABELS services TIMEOUT 600 RESOURCE_LOCK maven)
    # -Xcheck:jni only prints what it finds. The JVM takes the encoding of file names from the locale.
    set_tests_properties(java/unit java/optimized PROPERTIES TIMEOUT 600 COST 200 FAIL_REGULAR_EXPRESSION "in native method"
        ENVIRONMENT "LC_ALL=C.UTF-8" RESOURCE_LOCK maven)
endif()
