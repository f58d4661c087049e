# Each part of this layer is a library of its own, so that its tests link only what they use.
file(GLOB operations_parts CONFIGURE_DEPENDS */library.cmake)
foreach(part IN LISTS operations_parts)
  include(${part})
endforeach()
