# Puts the deliberate bugs into a build. patches/PATH.patch is applied to a copy of PATH in the build folder, and the
# build compiles the copy. The product's own files never contain a deliberate bug.
find_program(HAYWARD_PATCH patch REQUIRED)
set(HAYWARD_PATCHES "${CMAKE_CURRENT_LIST_DIR}/patches")
set(HAYWARD_COPIES "${PROJECT_BINARY_DIR}/patched")
target_compile_definitions(hayward_flags INTERFACE HAYWARD_MUTANTS)
target_include_directories(hayward_flags BEFORE INTERFACE "${HAYWARD_COPIES}")

file(GLOB_RECURSE HAYWARD_PATCHED CONFIGURE_DEPENDS RELATIVE "${HAYWARD_PATCHES}" "${HAYWARD_PATCHES}/*.patch")
list(TRANSFORM HAYWARD_PATCHED REPLACE "[.]patch$" "")

# The copy of a header that no longer has a patch would hide the header.
file(GLOB_RECURSE outdated RELATIVE "${HAYWARD_COPIES}" "${HAYWARD_COPIES}/*")
list(REMOVE_ITEM outdated ${HAYWARD_PATCHED})
foreach(path ${outdated})
  file(REMOVE "${HAYWARD_COPIES}/${path}")
endforeach()

foreach(path ${HAYWARD_PATCHED})
  set(inputs "${PROJECT_SOURCE_DIR}/${path}" "${HAYWARD_PATCHES}/${path}.patch")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${inputs})
  execute_process(COMMAND "${HAYWARD_PATCH}" --silent --force --fuzz=0 --reject-file=- --output=- ${inputs}
                  OUTPUT_VARIABLE patched RESULT_VARIABLE failed)
  if(failed)
    message(FATAL_ERROR "${HAYWARD_PATCHES}/${path}.patch no longer applies. Update it with `diff -U1`.")
  endif()
  file(CONFIGURE OUTPUT "${HAYWARD_COPIES}/${path}" CONTENT "#include \"tests/mutants/mutant.h\"\n@patched@" @ONLY)
endforeach()

# hayward_use_patched_copies(LIST): replaces each file in this list that has a patch by its copy.
function(hayward_use_patched_copies list_name)
  set(result)
  foreach(source ${${list_name}})
    file(RELATIVE_PATH path "${PROJECT_SOURCE_DIR}" "${source}")
    if(path IN_LIST HAYWARD_PATCHED)
      set(source "${HAYWARD_COPIES}/${path}")
    endif()
    list(APPEND result "${source}")
  endforeach()
  set(${list_name} ${result} PARENT_SCOPE)
endfunction()
