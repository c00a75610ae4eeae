# Clusters of real processes whose lease is in a real etcd.
if(NOT MOTET_SANITIZE)
    add_test(NAME etcd/cluster COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/cluster_test.py $<TARGET_FILE:motet-command>)
    set_tests_properties(etcd/cluster PROPERTIES LABELS etcd ${with_etcd})
endif()
