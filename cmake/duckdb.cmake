# m31-duck loads DuckDB's library from its own folder. `./m31` fetches the library (packaging/fetch_duckdb.py). Without it,
# everything is still built, and users can name a library of their own in M31_DUCKDB.
set(M31_DUCKDB_FOLDER ${CMAKE_SOURCE_DIR}/build/duckdb/${CMAKE_SYSTEM_PROCESSOR} CACHE PATH "Where libduckdb.so and its LICENSE are")
m31_optional_part(M31_HAS_DUCKDB "the DuckDB library for saving Parquet files and for duck.query" "npm and a network, or M31_DUCKDB at run time"
                  EXISTS ${M31_DUCKDB_FOLDER}/libduckdb.so AND EXISTS ${M31_DUCKDB_FOLDER}/LICENSE)
if(M31_HAS_DUCKDB)
  configure_file(${M31_DUCKDB_FOLDER}/libduckdb.so libduckdb.so COPYONLY)
endif()

# DuckDB has to find these functions in m31-duck instead of the C library (runtime/sidecars/plugins/duck/virtual_path.h).
foreach(name access open open64 write stat stat64 fstat fstat64 __xstat __xstat64 __fxstat __fxstat64)
  string(REGEX REPLACE "__|64" "" own ${name})
  target_link_options(m31-duck PRIVATE "LINKER:--defsym=${name}=m31_${own},--export-dynamic-symbol=${name}")
endforeach()
