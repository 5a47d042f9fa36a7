# Run by `cmake --install`: installs the configuration, the systemd unit, and the manual page and completions that the
# millrace command generates. Only file(INSTALL) prepends DESTDIR automatically.

set(staging "$ENV{DESTDIR}")
set(bin ${CMAKE_INSTALL_PREFIX}/bin)
set(etc ${CMAKE_INSTALL_PREFIX}/etc)
set(share ${staging}${CMAKE_INSTALL_PREFIX}/share)
if(CMAKE_INSTALL_PREFIX STREQUAL "/usr")
  set(etc /etc)
endif()

# An existing configuration file belongs to the operator, and is not overwritten.
if(NOT EXISTS ${staging}${etc}/millrace/millrace.properties)
  file(INSTALL ${MILLRACE_SOURCE}/deploy/etc/millrace.properties DESTINATION ${etc}/millrace)
endif()

configure_file(${MILLRACE_SOURCE}/deploy/systemd/millrace.service.in
  ${staging}${CMAKE_INSTALL_PREFIX}/lib/systemd/system/millrace.service @ONLY)
configure_file(${MILLRACE_SOURCE}/deploy/man/millraced.8.in ${share}/man/man8/millraced.8 @ONLY)

# These pages lie beside the contents of docs/ once they are installed.
foreach(page CHANGELOG.md SECURITY.md)
  file(READ ${MILLRACE_SOURCE}/${page} text)
  string(REPLACE "](docs/" "](" text "${text}")
  file(WRITE ${share}/doc/millrace/${page} "${text}")
endforeach()

# millrace_says(file argument...): writes the output of the millrace command to the file.
function(millrace_says file)
  cmake_path(GET file PARENT_PATH folder)
  file(MAKE_DIRECTORY ${share}/${folder})
  execute_process(COMMAND ${MILLRACE_COMMAND} ${ARGN} OUTPUT_FILE ${share}/${file} COMMAND_ERROR_IS_FATAL ANY)
  message(STATUS "Installing: ${share}/${file}")
endfunction()
millrace_says(man/man1/millrace.1 help --man)
millrace_says(bash-completion/completions/millrace completion bash)
millrace_says(zsh/vendor-completions/_millrace completion zsh)
millrace_says(fish/vendor_completions.d/millrace.fish completion fish)
