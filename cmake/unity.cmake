# The presets for daily work compile many sources as one unit, so that the compiler reads their headers once. That takes a sixth of the
# time. Names that are local to a file must then differ within its unit; a file of tests can use a namespace with its own name instead.
# The presets `release` and `separate` compile each source alone: there each must include what it uses.
option(MOTET_UNITY "Compile the sources of each target as one unit" OFF)

# motet_unity(TARGET)
function(motet_unity target)
    set_target_properties(${target} PROPERTIES UNITY_BUILD ${MOTET_UNITY} UNITY_BUILD_BATCH_SIZE 0)
endfunction()
