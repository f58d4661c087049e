# Each part of the lab is a library of its own, so that a test links only the part that it needs.
include(protocols.cmake)
include(simulation.cmake)
include(model_checker.cmake)
include(page.cmake)
include(program.cmake)
