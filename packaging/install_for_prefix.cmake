# Runs at install time: the files whose place or text depends on the prefix. Below /usr they go where Debian's policy wants them.
set(prefix ${CMAKE_INSTALL_PREFIX})
string(RANDOM name)
set(stage ${build}/install-${name})
file(MAKE_DIRECTORY ${stage})

macro(install_gzipped file folder)
  get_filename_component(name ${file} NAME)
  execute_process(COMMAND gzip -9n INPUT_FILE ${file} OUTPUT_FILE ${stage}/${name}.gz COMMAND_ERROR_IS_FATAL ANY)
  file(INSTALL ${stage}/${name}.gz DESTINATION ${prefix}/${folder} TYPE FILE)
endmacro()

if(prefix STREQUAL /usr)
  set(zsh_folder share/zsh/vendor-completions)
  set(unit_folder lib/systemd/user)
  set(python_folder lib/python3/dist-packages)
  file(READ ${source}/NOTICE notice)
  string(REPLACE "(see LICENSE)" "(/usr/share/common-licenses/Apache-2.0).
The GNU licences are /usr/share/common-licenses/GPL-3, LGPL-2.1 and LGPL-3" notice "${notice}")
  file(WRITE ${stage}/copyright "${notice}")
  file(INSTALL ${stage}/copyright DESTINATION ${prefix}/share/doc/m31 TYPE FILE)
  file(INSTALL ${source}/packaging/lintian-overrides DESTINATION ${prefix}/share/lintian/overrides TYPE FILE RENAME m31)
  install_gzipped(${source}/packaging/changelog share/doc/m31)
else()
  set(zsh_folder share/zsh/site-functions)
  set(unit_folder share/systemd/user)
  # The system's Python looks here if the prefix is ~/.local or /usr/local.
  execute_process(COMMAND /usr/bin/python3 -c "import sysconfig; print(sysconfig.get_python_version(), end='')"
                  OUTPUT_VARIABLE python_version COMMAND_ERROR_IS_FATAL ANY)
  set(python_folder lib/python${python_version}/site-packages)
  if(prefix STREQUAL /usr/local)
    set(python_folder lib/python${python_version}/dist-packages)
  endif()
  file(INSTALL ${source}/LICENSE DESTINATION ${prefix}/share/doc/m31 TYPE FILE)
endif()

file(INSTALL ${source}/python/m31 DESTINATION ${prefix}/${python_folder} TYPE DIRECTORY PATTERN __pycache__ EXCLUDE)

foreach(program m31d ${front_ends})
  set(from ${source}/share/completions)
  file(INSTALL ${from}/${program}.bash DESTINATION ${prefix}/share/bash-completion/completions TYPE FILE RENAME ${program})
  file(INSTALL ${from}/${program}.fish DESTINATION ${prefix}/share/fish/vendor_completions.d TYPE FILE)
  file(INSTALL ${from}/_${program} DESTINATION ${prefix}/${zsh_folder} TYPE FILE)
  install_gzipped(${source}/share/man/${program}.1 share/man/man1)
endforeach()

string(REPLACE "\"" "\\\"" quoted_prefix ${prefix})
string(REPLACE % %% unit_prefix ${quoted_prefix})
configure_file(${source}/packaging/m31d.service.in ${stage}/m31d.service @ONLY)
file(INSTALL ${stage}/m31d.service DESTINATION ${prefix}/${unit_folder} TYPE FILE)

# Profiles in this folder are not loaded. In /etc/apparmor.d, this one would be a syntax error for the AppArmor 3 of Debian 12.
execute_process(COMMAND ${build}/m31-jail --apparmor-profile ${prefix}/libexec/m31/m31-jail OUTPUT_FILE ${stage}/m31-jail
                COMMAND_ERROR_IS_FATAL ANY)
file(INSTALL ${stage}/m31-jail DESTINATION ${prefix}/share/apparmor/extra-profiles TYPE FILE)

if(front_ends MATCHES m31-kernel)
  execute_process(COMMAND ${build}/m31-kernel --install --prefix ${stage} OUTPUT_QUIET COMMAND_ERROR_IS_FATAL ANY)
  set(kernel share/jupyter/kernels/m31)
  file(READ ${stage}/${kernel}/kernel.json spec)
  string(JSON spec SET "${spec}" argv 0 "\"${quoted_prefix}/bin/m31-kernel\"")
  file(WRITE ${stage}/${kernel}/kernel.json "${spec}\n")
  file(INSTALL ${stage}/share/jupyter/ DESTINATION ${prefix}/share/jupyter TYPE DIRECTORY)
endif()
file(REMOVE_RECURSE ${stage})
