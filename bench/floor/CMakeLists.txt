# `floor`: a minimal server that the benchmarks compare Hayward with.
find_package(OpenSSL 3 REQUIRED)
add_executable(floor bare_tls.cc durable_log.cc floor.cc responses.cc transfer.cc)
target_link_libraries(floor PRIVATE hayward_ring hayward_net hayward_messages OpenSSL::SSL $<$<TARGET_EXISTS:mimalloc>:mimalloc>)
