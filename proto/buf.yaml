# The rules that check.sh applies to the .proto files.
version: v2
lint:
  use:
    - STANDARD
    - COMMENTS
  # The public API has no exemptions. Each exemption below is for a name that cannot change:
  #
  # - gRPC's standards define the names in grpc_health.proto and grpc_reflection.proto.
  # - PeerService.Stream was released with PeerFrame as both its request and its response.
  # - Those two standard files were released in the folder of the package parley.internal.v1, and `buf breaking`
  #   treats a moved file as a deleted one.
  ignore_only:
    # The standard files share the folder. Buf reports this for each file in it.
    DIRECTORY_SAME_PACKAGE:
      - parley/internal/v1
    # The standard packages are grpc.health.v1 and grpc.reflection.v1alpha.
    PACKAGE_DIRECTORY_MATCH:
      - parley/internal/v1/grpc_health.proto
      - parley/internal/v1/grpc_reflection.proto
    # The standard's values are UNKNOWN, SERVING, NOT_SERVING and SERVICE_UNKNOWN.
    ENUM_VALUE_PREFIX:
      - parley/internal/v1/grpc_health.proto
    ENUM_ZERO_VALUE_SUFFIX:
      - parley/internal/v1/grpc_health.proto
    # The standard services are called Health and ServerReflection.
    SERVICE_SUFFIX:
      - parley/internal/v1/grpc_health.proto
      - parley/internal/v1/grpc_reflection.proto
    # Health's two methods share their messages, and PeerService.Stream uses one message in both directions.
    RPC_REQUEST_RESPONSE_UNIQUE:
      - parley/internal/v1/grpc_health.proto
      - parley/internal/v1/peer_service.proto
    # The messages of these three services are not named after their methods.
    RPC_REQUEST_STANDARD_NAME:
      - parley/internal/v1/grpc_health.proto
      - parley/internal/v1/grpc_reflection.proto
      - parley/internal/v1/peer_service.proto
    RPC_RESPONSE_STANDARD_NAME:
      - parley/internal/v1/grpc_health.proto
      - parley/internal/v1/grpc_reflection.proto
      - parley/internal/v1/peer_service.proto
breaking:
  # FILE is the strictest category: it protects generated code as well as the binary and JSON encodings. It also
  # covers the internal files, because logs store their messages and nodes of two releases exchange them.
  use:
    - FILE
