# Puts the style and the scripts into each page, and the pages into the program.
set(files style.css plot.js status.html status.css status.js overview.js lists.js load.html)
foreach(file ${files})
  file(READ "${CMAKE_CURRENT_SOURCE_DIR}/${file}" content)
  string(MAKE_C_IDENTIFIER "${file}" name)
  set(${name} "${content}")
endforeach()
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${files})
foreach(page status load)
  string(REPLACE "/*STYLE*/" "${style_css}" ${page}_html "${${page}_html}")
  string(REPLACE "/*PLOT*/" "${plot_js}" ${page}_html "${${page}_html}")
endforeach()
string(REPLACE "/*STATUS STYLE*/" "${status_css}" status_html "${status_html}")
string(REPLACE "/*VIEWS*/" "${overview_js}${lists_js}${status_js}" status_html "${status_html}")
file(CONFIGURE OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/pages.cc" @ONLY CONTENT [[
#include "tools/server/monitor/web/pages.h"

namespace hayward::web {
std::string_view status_page() { return R"page(@status_html@)page"; }
std::string_view load_page() { return R"page(@load_html@)page"; }
}  // namespace hayward::web
]])
add_library(hayward_web STATIC "${CMAKE_CURRENT_BINARY_DIR}/pages.cc")
target_link_libraries(hayward_web PUBLIC hayward_flags)
