# add_whole_test(NAME PROGRAM [ARGUMENT ...])
function(add_whole_test name program)
    add_test(NAME whole/${name} COMMAND ${MOTET_PYTHON} -B ${CMAKE_CURRENT_SOURCE_DIR}/${program} ${ARGN})
    set_tests_properties(whole/${name} PROPERTIES COST 30 ENVIRONMENT PYTHONPATH=${PROJECT_BINARY_DIR}/python)
endfunction()

file(GLOB corpus CONFIGURE_DEPENDS corpus/*.json)
add_whole_test(seeds __main__.py 1-10 ${corpus})
add_whole_test(tools tools_test.py)

add_whole_test(seeds/more __main__.py 11-200 --reach)
add_whole_test(planted planted.py)
# These are files, because a new feature changes the faults of each seed.
add_whole_test(real/crashes __main__.py ${CMAKE_CURRENT_SOURCE_DIR}/corpus/real/crashes.json --real)
add_whole_test(real/failover __main__.py ${CMAKE_CURRENT_SOURCE_DIR}/corpus/real/failover.json --real)
add_whole_test(real/lost_commits __main__.py ${CMAKE_CURRENT_SOURCE_DIR}/corpus/real/lost_commits.json --real)
set_tests_properties(whole/seeds/more whole/planted whole/real/crashes whole/real/failover whole/real/lost_commits
    PROPERTIES LABELS whole TIMEOUT 1800)

# Plain actors.
set(actors __main__.py --actors)
file(GLOB corpus CONFIGURE_DEPENDS corpus/actors/*.json)
add_whole_test(actors/seeds ${actors} 1-30 ${corpus})
add_whole_test(actors/tools actors_test.py)

file(GLOB rare CONFIGURE_DEPENDS corpus/actors/rare/*.json)
add_whole_test(actors/seeds/more ${actors} 31-400 ${rare} --reach)
add_whole_test(actors/planted planted_actors.py)
add_whole_test(actors/real/url ${actors} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/actors/real/url.json --real)
add_whole_test(actors/real/seeds ${actors} ${CMAKE_CURRENT_SOURCE_DIR}/corpus/actors/real/seeds.json --real)
set_tests_properties(whole/actors/seeds/more whole/actors/planted whole/actors/real/url whole/actors/real/seeds
    PROPERTIES LABELS whole TIMEOUT 1800)
set_tests_properties(whole/planted whole/actors/planted PROPERTIES LABELS planted)  # they test the test
