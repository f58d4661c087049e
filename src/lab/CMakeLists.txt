# Each part of the lab is a library of its own, so that a test links only the part that it needs.
foreach(part protocols simulation model_checker page program)
  include(${CMAKE_CURRENT_SOURCE_DIR}/${part}.cmake OPTIONAL)
endforeach()
file(GLOB lab_parts CONFIGURE_DEPENDS *.cmake)
