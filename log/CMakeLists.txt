# The metadata log on disk: segments, recovery, snapshots, and the small files beside them.
find_package(simdjson REQUIRED)
hayward_library(hayward_log DIRS io formats store recovery . LINKS hayward_base hayward_batch simdjson::simdjson)
