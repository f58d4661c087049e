# Generates two libraries from the .proto files: parley_proto has the messages, and parley_proto_grpc has the gRPC stubs.
# Each library has its own include folder, so a layer that links only the messages cannot include the stubs by accident.
file(GLOB_RECURSE protos CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} *.proto)
set(message_dir ${CMAKE_CURRENT_BINARY_DIR}/messages)
set(grpc_dir ${CMAKE_CURRENT_BINARY_DIR}/grpc)
file(MAKE_DIRECTORY ${message_dir} ${grpc_dir})

set(message_sources)
set(message_headers)
set(grpc_sources)
set(grpc_headers)
foreach(proto IN LISTS protos)
  string(REGEX REPLACE "\\.proto$" "" stem ${proto})
  set(file ${CMAKE_CURRENT_SOURCE_DIR}/${proto})
  add_custom_command(
    OUTPUT ${message_dir}/${stem}.pb.cc ${message_dir}/${stem}.pb.h
    COMMAND protobuf::protoc --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --cpp_out=${message_dir} ${file}
    DEPENDS ${file} COMMENT "protoc ${proto}" VERBATIM)
  list(APPEND message_sources ${message_dir}/${stem}.pb.cc)
  list(APPEND message_headers ${message_dir}/${stem}.pb.h)
  file(STRINGS ${file} services REGEX "^service ")
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  if(services)
    add_custom_command(
      OUTPUT ${grpc_dir}/${stem}.grpc.pb.cc ${grpc_dir}/${stem}.grpc.pb.h
      COMMAND protobuf::protoc --proto_path=${CMAKE_CURRENT_SOURCE_DIR} --grpc_out=${grpc_dir}
        --plugin=protoc-gen-grpc=$<TARGET_FILE:gRPC::grpc_cpp_plugin> ${file}
      DEPENDS ${file} COMMENT "protoc --grpc ${proto}" VERBATIM)
    list(APPEND grpc_headers ${grpc_dir}/${stem}.grpc.pb.h)
    list(APPEND grpc_sources ${grpc_dir}/${stem}.grpc.pb.cc)
    # Only tests use the stubs of the internal services.
    if(proto MATCHES "/internal/")
      set_source_files_properties(${grpc_dir}/${stem}.grpc.pb.cc PROPERTIES COMPILE_OPTIONS -O0)
    endif()
  endif()
endforeach()

# The linter builds this target first, because clang-tidy cannot check a file whose generated headers are missing.
add_custom_target(parley_generated_headers DEPENDS ${message_headers} ${grpc_headers})

add_library(parley_proto STATIC ${message_sources} ${message_headers})
target_include_directories(parley_proto SYSTEM PUBLIC ${message_dir})
target_link_libraries(parley_proto PUBLIC protobuf::libprotobuf)

add_library(parley_proto_grpc STATIC ${grpc_sources})
target_include_directories(parley_proto_grpc SYSTEM PUBLIC ${grpc_dir})
target_link_libraries(parley_proto_grpc PUBLIC parley_proto gRPC::grpc++)

# The generated code is large and slow to compile, so only the release build optimizes it.
foreach(target parley_proto parley_proto_grpc)
  set_target_properties(${target} PROPERTIES UNITY_BUILD OFF)  # The generated files define the same static names.
  target_compile_options(${target} PRIVATE -w)
  if(NOT CMAKE_CXX_FLAGS_PARLEY MATCHES "-O2")
    target_compile_options(${target} PRIVATE -O0 -g0)
  else()
    target_compile_options(${target} PRIVATE -g0)
  endif()
  if(PARLEY_SANITIZER STREQUAL "address")
    target_compile_options(${target} PRIVATE -fno-sanitize=undefined)
  endif()
endforeach()
