foreach(part protocols simulation model_checker page program)
  include(${CMAKE_CURRENT_SOURCE_DIR}/${part}.cmake OPTIONAL)
endforeach()
file(GLOB lab_parts CONFIGURE_DEPENDS *.cmake)
