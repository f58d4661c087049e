# Each part of this layer is a library of its own, so that its tests link only what they use.
file(GLOB operations_parts CONFIGURE_DEPENDS */library.cmake)
foreach(part IN LISTS operations_parts)
  include(${part})
endforeach()

parley_library(parley_operations
  SOURCES call_workers.cc file_storage.cc integrations.cc logins.cc operations.cc
  DEPENDS
    parley_operations_backups parley_operations_ca_rotation parley_operations_cluster parley_operations_file_store
    parley_operations_health parley_operations_integrations parley_operations_public_certificate parley_outbound
    parley_identity parley_service)
