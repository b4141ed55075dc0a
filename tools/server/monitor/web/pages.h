// The web pages. Each page is one text that needs no other files. The build makes them from the files in this folder.
// Owner: constants.
#pragma once

#include <string_view>

namespace hayward::web {

// Shows the state of a controller; reads status.json every two seconds.
std::string_view status_page();

// The report of `hayward load`. Replace /*RUNS*/ in it by the JSON reports that it should show.
std::string_view load_page();

}  // namespace hayward::web
