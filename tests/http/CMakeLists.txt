# What nodes answer over HTTP.
add_test(NAME http COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/http_test.py $<TARGET_FILE:motet-command>)
set_tests_properties(http PROPERTIES TIMEOUT 600 COST 30)
