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

# Plain actors. docs/internals/whole-system-test.md says why some features and plans are left out.
set(actors __main__.py --actors --without splits,remote_restarts,goodbyes,overflowing_timers)
file(GLOB corpus CONFIGURE_DEPENDS corpus/actors/*.json)
list(FILTER corpus EXCLUDE REGEX
    "named_node_after_a_split|goodbyes_in_a_close|timer_at_a_full_stash|backlog_of_a_leaving_member")
add_whole_test(actors/seeds ${actors} 1-16 ${corpus})
add_whole_test(actors/tools actors_test.py)
add_whole_test(actors/seeds/more ${actors} 17-200 --reach)
add_whole_test(actors/splits __main__.py --actors 1-20 --only pools_on_members,slow,splits,crashes)
set_tests_properties(whole/actors/seeds/more whole/actors/splits PROPERTIES LABELS whole TIMEOUT 1800)
