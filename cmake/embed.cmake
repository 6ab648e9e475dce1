# m31_embed_texts(OUTPUT HEADER FUNCTION FILE...): writes a source file in which FUNCTION, which HEADER declares, returns the
# names and texts of the files as LibrarySources (kernel/base/library.h). A changed file makes CMake run again.
function(m31_embed_texts output header function)
  set(rows "")
  foreach(path ${ARGN})
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${path})
    get_filename_component(name ${path} NAME_WE)
    file(READ ${path} text)
    if(text MATCHES "\\)m31\"")
      message(FATAL_ERROR "${path} holds the mark that ends its embedding")
    endif()
    string(APPEND rows "    {\"${name}\", std::string_view(R\"m31(${text})m31\")},\n")
  endforeach()
  file(WRITE ${output}.new "#include \"${header}\"\n\nconstexpr m31::LibrarySource sources[] = {\n${rows}};\n\n"
                           "std::span<const m31::LibrarySource> ${function}() { return sources; }\n")
  file(COPY_FILE ${output}.new ${output} ONLY_IF_DIFFERENT)
  set_source_files_properties(${output} PROPERTIES COMPILE_OPTIONS -w) # The texts are in another language.
endfunction()
