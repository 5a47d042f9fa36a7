# The linker keeps the first copy of each template. With the libraries first, that is an optimised one, which halves the
# time of the broker's tests.
string(REPLACE "<OBJECTS>" "<LINK_LIBRARIES> <OBJECTS>" CMAKE_CXX_LINK_EXECUTABLE "${CMAKE_CXX_LINK_EXECUTABLE}")

# One folder of tests per folder of code, each with its own program.
add_subdirectory(base)
add_subdirectory(metadata_log)
add_subdirectory(node)
add_subdirectory(node/peer)
add_subdirectory(node/s3)
add_subdirectory(node/tls)
add_subdirectory(proto/kafka/codec)
add_subdirectory(proto/kafka/errors)
add_subdirectory(proto/kafka/gen)
add_subdirectory(proto/kafka/records)
add_subdirectory(broker)
add_subdirectory(cli)
add_subdirectory(controller)
add_subdirectory(health)
add_subdirectory(inspect)
add_subdirectory(raft)
add_subdirectory(security)
add_subdirectory(storage)
