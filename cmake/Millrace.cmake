# One library per folder, compiled in groups of files.

# millrace_groups(out sources...): the number of each file's group in a unity build. A group has at most
# MILLRACE_GROUP_SIZE files. It ends with its folder once it is three quarters full, so that a new file moves few
# others to another group.
function(millrace_groups out)
  set(groups)
  set(group 0)
  set(count 0)
  set(last_folder "")
  math(EXPR nearly_full "${MILLRACE_GROUP_SIZE} * 3 / 4")
  foreach(source IN LISTS ARGN)
    cmake_path(GET source PARENT_PATH folder)
    if(count EQUAL MILLRACE_GROUP_SIZE OR (count GREATER_EQUAL nearly_full AND NOT folder STREQUAL last_folder))
      math(EXPR group "${group} + 1")
      set(count 0)
    endif()
    list(APPEND groups ${group})
    math(EXPR count "${count} + 1")
    set(last_folder "${folder}")
  endforeach()
  set(${out} ${groups} PARENT_SCOPE)
endfunction()

# millrace_unity_source(target group sources...): replaces these sources of the target by one file that includes them.
# CMake's own unity files have absolute paths, with which ccache has to preprocess them again in every other checkout.
function(millrace_unity_source target group)
  set(text "")
  set(paths)
  foreach(source IN LISTS ARGN)
    cmake_path(ABSOLUTE_PATH source NORMALIZE OUTPUT_VARIABLE path)
    cmake_path(RELATIVE_PATH path BASE_DIRECTORY ${CMAKE_SOURCE_DIR} OUTPUT_VARIABLE name)
    string(REPLACE "${CMAKE_BINARY_DIR}/generated/" "" generated_name ${path})
    if(NOT generated_name STREQUAL path)
      set(name ${generated_name})
    endif()
    string(APPEND text "#include \"${name}\"\n")
    list(APPEND paths ${path})
  endforeach()
  set(unity ${CMAKE_CURRENT_BINARY_DIR}/${target}_unity_${group}.cc)
  file(CONFIGURE OUTPUT ${unity} CONTENT "${text}")
  set_source_files_properties(${unity} PROPERTIES OBJECT_DEPENDS "${paths}")
  get_target_property(others ${target} SOURCES)
  list(REMOVE_ITEM others ${ARGN})
  set_property(TARGET ${target} PROPERTY SOURCES ${others} ${unity})
endfunction()

# millrace_unity(target [folders...]): compiles its files in groups of neighbours, unless MILLRACE_UNITY is off. Each of
# the folders is a group of its own; a+b is one group of two folders.
# Protobuf's files stay alone: they save nothing, and their names clash. So do two codecs that say by a
# neighbour's names what they mean, and the file with the version, which has definitions of its own.
function(millrace_unity target)
  millrace_precompiled_header(${target} library)
  if(NOT MILLRACE_UNITY)
    return()
  endif()
  get_target_property(sources ${target} SOURCES)
  list(FILTER sources INCLUDE REGEX "\\.cc$")
  list(FILTER sources EXCLUDE REGEX "(\\.pb|/command_codec|/decode_message|/base/version)\\.cc$")
  foreach(folder IN LISTS ARGN)
    string(REPLACE "+" ";" patterns ${folder})
    list(TRANSFORM patterns REPLACE ".+" "${CMAKE_CURRENT_SOURCE_DIR}/\\0/*.cc")
    file(GLOB members ${patterns})
    string(MAKE_C_IDENTIFIER ${folder} group)
    millrace_unity_source(${target} ${group} ${members})
    list(REMOVE_ITEM sources ${members})
  endforeach()
  millrace_groups(groups ${sources})
  foreach(source group IN ZIP_LISTS sources groups)
    list(APPEND members_${group} ${source})
  endforeach()
  list(REMOVE_DUPLICATES groups)
  foreach(group IN LISTS groups)
    millrace_unity_source(${target} ${group} ${members_${group}})
  endforeach()
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # It takes the files of a group for headers, in which nothing may use what is local to a file.
    target_compile_options(${target} PRIVATE -Wno-subobject-linkage)
  endif()
endfunction()

# millrace_group_optimisation(target level folders...): the release build's -O option for these groups of millrace_unity.
function(millrace_group_optimisation target level)
  foreach(folder IN LISTS ARGN)
    string(MAKE_C_IDENTIFIER ${folder} group)
    set_property(SOURCE ${CMAKE_CURRENT_BINARY_DIR}/${target}_unity_${group}.cc
      APPEND PROPERTY COMPILE_OPTIONS $<$<CONFIG:RelWithDebInfo>:${level}>)
  endforeach()
endfunction()

# millrace_unoptimised(target): for test code, whose optimisation takes longer than it saves. In the release
# build it also has no line tables, since a failed assertion names its line.
function(millrace_unoptimised target)
  target_compile_options(${target} PRIVATE -O0 -U_FORTIFY_SOURCE "$<$<CONFIG:RelWithDebInfo>:-g0;-fno-stack-protector>")
endfunction()

# millrace_library(name [DEPS ...]): all *.cc below the calling folder, except folders and files in EXCLUDE.
# OWN_GROUPS are the folders for millrace_unity.
function(millrace_library name)
  cmake_parse_arguments(arg "" "" "DEPS;EXCLUDE;OWN_GROUPS;PRIVATE_DEPS" ${ARGN})
  file(GLOB_RECURSE sources CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.cc)
  foreach(folder IN LISTS arg_EXCLUDE)
    list(FILTER sources EXCLUDE REGEX "^${CMAKE_CURRENT_SOURCE_DIR}/${folder}(/|$)")
  endforeach()
  add_library(${name} STATIC ${sources})
  target_include_directories(${name} PUBLIC ${CMAKE_SOURCE_DIR})
  target_link_libraries(${name} PUBLIC ${arg_DEPS} PRIVATE ${arg_PRIVATE_DEPS})
  millrace_unity(${name} ${arg_OWN_GROUPS})
endfunction()

# millrace_embed(target header function NAMES ... PATHS ...): compiles text files into the target; see embed.cmake.
function(millrace_embed target header function)
  cmake_parse_arguments(arg "" "" "NAMES;PATHS" ${ARGN})
  set(output ${CMAKE_CURRENT_BINARY_DIR}/${target}_files.cc)
  add_custom_command(OUTPUT ${output}
    COMMAND ${CMAKE_COMMAND} -DOUTPUT=${output} -DHEADER=${header} -DFUNCTION=${function} "-DNAMES=${arg_NAMES}"
            "-DPATHS=${arg_PATHS}" -P ${CMAKE_SOURCE_DIR}/cmake/embed.cmake
    DEPENDS ${CMAKE_SOURCE_DIR}/cmake/embed.cmake ${arg_PATHS} VERBATIM)
  target_sources(${target} PRIVATE ${output})
endfunction()
