// Finds out how slow the machine is at this moment. CPU time does not include waiting for a core, but it still grows on
// an older processor, and when other processes or virtual machines use the same caches and memory.
#pragma once

namespace hayward::hostile {

// Returns how many times longer some fixed work takes than on the machine for which the time limits were chosen, but at
// least 1. The work uses no code of Hayward, so a slower Hayward does not change the result.
double measure_slowness();

}  // namespace hayward::hostile
