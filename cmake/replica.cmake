# m31-store, which keeps a replica of the shared store. It links etcd's Raft library, which is written in Go. `./m31` unpacks
# Debian's sources of that into build/go. Without them or without Go, everything else is still built.
set(M31_GOPATH ${CMAKE_SOURCE_DIR}/build/go/usr/share/gocode CACHE PATH "Where the Go sources of etcd's Raft library are")
find_program(GO go)
if(SANITIZE STREQUAL "thread") # Go's runtime does not work under ThreadSanitizer.
  return()
endif()
set(M31_GO_VERSION 0)
if(GO)
  execute_process(COMMAND ${GO} version OUTPUT_VARIABLE M31_GO_VERSION)
  string(REGEX MATCH "[0-9]+\\.[0-9]+" M31_GO_VERSION "${M31_GO_VERSION}")
endif()
if(NOT M31_GO_VERSION VERSION_GREATER_EQUAL 1.19 OR NOT EXISTS ${M31_GOPATH}/src/go.etcd.io/etcd/raft)
  m31_leave_out("the shared store" "Go 1.19 and the sources of etcd 3.4 or 3.5")
  return()
endif()

set(shim ${CMAKE_SOURCE_DIR}/runtime/shared_store/replica/raft)
set(shim_archive ${CMAKE_BINARY_DIR}/generated/raft_shim.a)
add_custom_command(OUTPUT ${shim_archive} DEPENDS ${shim}/shim.go ${shim}/shim.h WORKING_DIRECTORY ${shim} VERBATIM
                   COMMAND ${CMAKE_COMMAND} -E env GO111MODULE=off GOFLAGS= CGO_ENABLED=1 GOPATH=${M31_GOPATH} ${M31_GO_ENVIRONMENT}
                           GOCACHE=${CMAKE_SOURCE_DIR}/build/go/cache
                           ${GO} build -trimpath -buildmode=c-archive -o ${shim_archive} shim.go)
add_custom_target(m31_raft_shim DEPENDS ${shim_archive})

m31_sources(replica_sources RECURSE IN runtime/shared_store/replica EXCLUDE "_main\\.cc$")
m31_batches(replica_sources)
m31_library(m31_replica SOURCES ${replica_sources} LINK ${shim_archive} m31_runtime)
add_dependencies(m31_replica m31_raft_shim)
m31_executable(m31-store SOURCES runtime/shared_store/replica/process/store_main.cc LINK m31_replica)
set_property(SOURCE runtime/shared_store/replica/process/store_main.cc PROPERTY COMPILE_OPTIONS "$<$<CONFIG:Release>:${M31_OPTIONS_FOR_cold}>")
add_dependencies(m31d m31-store)
