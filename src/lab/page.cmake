# npm builds the page in web/lab, and the resulting files are embedded in the program.
file(GLOB_RECURSE parley_lab_page_sources CONFIGURE_DEPENDS ${PROJECT_SOURCE_DIR}/web/lab/*)
set(parley_lab_page_folder ${CMAKE_CURRENT_BINARY_DIR}/page)
add_custom_command(
  OUTPUT ${parley_lab_page_folder}/embedded_web_app.cc
  COMMAND ${PROJECT_SOURCE_DIR}/cmake/build_web_app.sh lab ${parley_lab_page_folder}/dist
  COMMAND node ${PROJECT_SOURCE_DIR}/cmake/embed_web_app.mjs ${parley_lab_page_folder}/dist ${parley_lab_page_folder}
    lab/page/page_files.h parley::lab::embedded_page_files
  DEPENDS ${parley_lab_page_sources} ${PROJECT_SOURCE_DIR}/cmake/build_web_app.sh
    ${PROJECT_SOURCE_DIR}/cmake/embed_web_app.mjs
    ${PROJECT_SOURCE_DIR}/web/package-lock.json ${PROJECT_SOURCE_DIR}/web/public/icon.svg
    ${PROJECT_SOURCE_DIR}/web/src/ui/styles/tokens.css
  COMMENT "Building the lab's page (npm)"
  VERBATIM)

parley_library(parley_lab_page
  SOURCES
    page/page_json.cc
    page/page_routes.cc
    page/page_server.cc
    presentation/diagram.cc
    presentation/diagram_layout.cc
    presentation/diagram_style.cc
    presentation/event_selection.cc
    presentation/label_placer.cc
    presentation/lanes.cc
    presentation/narration.cc
    presentation/phrases.cc
    presentation/svg_shapes.cc
    presentation/text_layout.cc
    ${parley_lab_page_folder}/embedded_web_app.cc
  DEPENDS parley_lab_simulation parley_lab_protocols Boost::headers PkgConfig::utf8proc fmt::fmt
    nlohmann_json::nlohmann_json)
# These sources are kept out of the unity build: one changes with the page, and the other is slow to compile.
set_source_files_properties(${parley_lab_page_folder}/embedded_web_app.cc page/page_server.cc
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
