# Writes the definition of build_id() (build_id.h):  cmake -DVERSION=.. -DFILES=.. -DOUTPUT=.. -P build_id.cmake
set(hashes "")
foreach(file ${FILES})
  file(SHA256 ${file} hash)
  string(APPEND hashes ${hash})
endforeach()
string(SHA256 hash ${hashes})
string(SUBSTRING ${hash} 0 12 hash)
file(WRITE ${OUTPUT} "#include \"runtime/launchers/build_id.h\"\n\nstd::string_view m31::runtime::build_id() { return \"${VERSION}-${hash}\"; }\n")
